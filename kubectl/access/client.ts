/** Creates a client for a RaftCluster, for requests that any member can serve. */

import { type Client, createClient } from '../../client/client.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { warn } from '../common-options.ts';
import type { Kubernetes } from './kubernetes.ts';
import { openMembers } from './members.ts';

/**
 * Timeout for one member. Connecting through the API server can take several seconds; after this, the next member is
 * tried.
 */
export const ATTEMPT_TIMEOUT_MS = 15_000;
/** Timeout for a request, including all attempts. */
const TIMEOUT_MS = 60_000;

/**
 * Runs `work` with a client. If it fails, the error also lists the permissions that the user lacks.
 * @throws UserError, QuorateError
 */
export async function withClient<T>(
  kubernetes: Kubernetes,
  cluster: RaftCluster,
  work: (client: Client, endpointNames: readonly string[]) => Promise<T>,
): Promise<T> {
  const names = reachableMembers(cluster);
  if (names.length === 0) throw new UserError(`RaftCluster ${cluster.metadata.name} has no running members`);
  const access = await openMembers(kubernetes, cluster);
  try {
    const client = createClient({
      endpoints: names.map(access.clientUrl),
      token: access.token ?? undefined,
      timeoutMs: Math.min(TIMEOUT_MS, 2 * kubernetes.deadlineMs),
      timeoutExcludesTransfers: !kubernetes.isDeadlineFixed,
      attemptTimeoutMs: Math.min(ATTEMPT_TIMEOUT_MS, kubernetes.deadlineMs),
      isAttemptTimeoutDefault: kubernetes.deadlineMs > ATTEMPT_TIMEOUT_MS,
      fetch: access.fetch,
    });
    return await work(client, names);
  } catch (error) {
    warn(access.obstacles());
    throw error;
  } finally {
    await access.close();
  }
}

/**
 * The members in the order in which they are tried: the leader, which need not forward requests, then the ready
 * members, then the rest.
 */
function reachableMembers({ status, spec }: RaftCluster): readonly string[] {
  if (spec.replicas === 0) return [];
  const rank = ({ name, ready }: { readonly name: string; readonly ready: boolean }): number =>
    name === status.leader ? 0 : ready ? 1 : 2;
  return [...(status.members ?? [])].sort((a, b) => rank(a) - rank(b)).map(({ name }) => name);
}
