/**
 * What a follower does when a failover promotes its standby. It fences the source only if that is lost, because
 * a user may also promote a copy of a cluster that stays in use.
 */

import type { ApiFollowed } from '../../client/api/replication.ts';
import { type Clock, pause } from '../../platform/runtime/clock.ts';
import { replicationOf } from '../clusters/cluster.ts';
import type { Source } from '../clusters/source.ts';
import { FollowError, SourceIncomplete, SourceUnavailable } from '../errors/error.ts';
import { fenceWhenBack } from './failover.ts';
import type { Promoted } from './fence-former-source.ts';

export const FENCE_ADVICE = 'To fence the former source, run quorate follow SOURCE --failover against this cluster';

/** No election takes this long. */
const QUORUM_LOSS_MS = 30_000;
const RETRY_MS = 1000;

/**
 * Whether no member responds, or the source has lost its quorum. Call this when the promotion is first seen.
 *
 * @param outageSinceMs the time since which every connection to the source has failed, or null
 */
export async function isSourceLost(
  { source, clock, signal }: { readonly source: Source; readonly clock: Clock; readonly signal: AbortSignal },
  outageSinceMs: number | null,
): Promise<boolean> {
  const lostAtMs = (outageSinceMs ?? clock.nowMs()) + QUORUM_LOSS_MS;
  if (!(await source.responds())) return true;
  while (await lacksQuorum(source)) {
    if (clock.nowMs() >= lostAtMs || signal.aborted) return true;
    await pause(clock, RETRY_MS, signal);
  }
  return false;
}

/** A connection begins with a linearizable read. */
async function lacksQuorum(source: Source): Promise<boolean> {
  try {
    (await source.connect()).close();
    return false;
  } catch (error) {
    return error instanceof SourceUnavailable && !(error instanceof SourceIncomplete);
  }
}

/** Resolves when the source is fenced. @throws FollowError */
export async function fenceLostSource(
  options: Parameters<typeof fenceWhenBack>[0] & { readonly source: Source },
  promoted: Promoted & { sourceId: string },
): Promise<void> {
  options.onMessage('a failover has promoted the standby; waiting for the source, to fence it when it returns');
  // The wait has no limit, and the user may meanwhile have recreated the standby, and chosen to keep the source.
  const checkSuccessor = (own: ApiFollowed): void => {
    if (replicationOf(own).promotion?.source === promoted.sourceId) return;
    throw new FollowError(
      'the cluster is no longer the one that the failover promoted, so the source was not fenced: check that only one cluster accepts writes',
    );
  };
  if (await fenceWhenBack({ ...options, checkSuccessor }, options.source, promoted)) return;
  throw new FollowError(`the source was not fenced, and accepts writes if it returns. ${FENCE_ADVICE}`);
}
