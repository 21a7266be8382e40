/** Waits until `quorate drill` can start. Results from an unhealthy cluster would be meaningless. */

import type { ApiCluster } from '../../client/api/membership.ts';
import { isTransientError } from '../../client/calls/retry.ts';
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import { waitMs } from '../../client/wait.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { viewMembers } from '../members-view.ts';

export type WaitOptions = {
  readonly forMs: number;
  /** Aborting this signal ends the wait as if it had timed out. */
  readonly interrupted: AbortSignal;
  /** Called with the current problem, and again when it changes. */
  readonly onWait: (why: string) => void;
};

/** The timeout for reading the membership. */
const RESPONSE_TIMEOUT_MS = 5_000;
const POLL_INTERVAL_MS = 500;

/**
 * Waits until all members are healthy, because a member may only be restarting or briefly overloaded.
 * @throws UserError or QuorateError with the problem that remains at the timeout, or with a permanent error
 */
export async function waitUntilHealthy(
  client: Client,
  { forMs, interrupted, onWait }: WaitOptions,
): Promise<ApiCluster> {
  const endMs = performance.now() + forMs;
  for (let lastReported: string | null = null; ;) {
    try {
      return await clusterIfHealthy(client, Math.max(1, Math.min(RESPONSE_TIMEOUT_MS, endMs - performance.now())));
    } catch (error) {
      const mayPass = error instanceof UserError || (error instanceof QuorateError && isTransientError(error));
      if (!mayPass || interrupted.aborted || performance.now() + POLL_INTERVAL_MS >= endMs) throw error;
      if (error.message !== lastReported) onWait(error.message);
      lastReported = error.message;
    }
    await waitMs(POLL_INTERVAL_MS, interrupted).catch(() => undefined);
  }
}

async function clusterIfHealthy(client: Client, timeoutMs: number): Promise<ApiCluster> {
  const cluster = await client.cluster({ timeoutMs });
  if (cluster.leaving !== undefined) throw new UserError('cannot start a drill during a membership change');
  const views = await viewMembers(client);
  const problems = cluster.members.flatMap(({ id, name, client_url }) => {
    const view = views.find(({ status, endpoint }) => status?.member_id === id || endpoint === client_url);
    const problem = view === undefined ? 'not responding' : view.problem;
    return problem === null ? [] : [`${name}: ${problem}`];
  });
  if (problems.length > 0)
    throw new UserError(`cannot start a drill while a member is unhealthy: ${problems.join('; ')}`);
  return cluster;
}

/** Excludes other drills for as long as the lease lives. @throws UserError */
export async function takeLock(client: Client, key: string, owner: string, lease: string): Promise<void> {
  try {
    await client.put(key, owner, { lease, ifAbsent: true });
  } catch (error) {
    if (!(error instanceof QuorateError) || error.code !== 'precondition_failed') throw error;
    const holder = (await client.get(key))?.value ?? 'a client that has just finished';
    throw new UserError(`another drill is running (${holder}); if it was killed, its lock expires after three minutes`);
  }
}
