/** Makes the client of one RaftCluster, for calls that any member takes. */

import { UserError } from '../../cli/user-error.ts';
import { type Client, createClient } from '../../client/client.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { warn } from '../common-options.ts';
import type { Kubernetes } from './kubernetes.ts';
import { openMembers } from './members.ts';

/** How long one member is tried. The way to it may take some seconds; after that another one has its turn. */
const ATTEMPT_TIMEOUT_MS = 15_000;
/** How long a call may take with all its attempts. */
const TIMEOUT_MS = 60_000;

/**
 * Runs `work` with a client. Where it fails, the error also says what this user has no right to. @throws UserError,
 * QuorateError
 */
export async function withClient<T>(
  kubernetes: Kubernetes,
  cluster: RaftCluster,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  const names = reachableMembers(cluster);
  if (names.length === 0) throw new UserError(`RaftCluster ${cluster.metadata.name} has no running members`);
  const access = await openMembers(kubernetes, cluster);
  try {
    const client = createClient({
      endpoints: names.map(access.clientUrl),
      token: access.token ?? undefined,
      timeoutMs: Math.min(TIMEOUT_MS, 2 * kubernetes.deadlineMs),
      attemptTimeoutMs: Math.min(ATTEMPT_TIMEOUT_MS, kubernetes.deadlineMs),
      fetch: access.fetch,
    });
    return await work(client);
  } catch (error) {
    warn(access.obstacles());
    throw error;
  } finally {
    await access.close();
  }
}

/**
 * The members in the order in which they are asked: ready ones first, and the leader before all, which answers without
 * asking anyone.
 */
function reachableMembers({ status, spec }: RaftCluster): readonly string[] {
  if (spec.replicas === 0) return [];
  const rank = ({ name, ready }: { readonly name: string; readonly ready: boolean }): number =>
    name === status.leader ? 0 : ready ? 1 : 2;
  return [...(status.members ?? [])].sort((a, b) => rank(a) - rank(b)).map(({ name }) => name);
}
