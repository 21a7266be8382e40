/** Marks a fenced source as replaced, so that it stops serving its data as current. See node/store/cluster/replication/replaced.ts. */

import { replacementNote } from '../../node/store/cluster/index.ts';
import { type Clock, pause } from '../../platform/runtime/clock.ts';
import { type ClusterAdmin, clusterIdOf, replicationOf } from '../clusters/cluster.ts';
import type { Source } from '../clusters/source.ts';
import { FollowError, isSessionOver, isTransient } from '../errors/error.ts';
import { isFailbackApproved } from './failback-approval.ts';

const RETRY_MS = 1000;

/** Does nothing unless `former` is fenced in favor of `successor`, which accepts writes. */
export async function markReplaced(former: ClusterAdmin, successor: ClusterAdmin): Promise<void> {
  for (;;) {
    // Read the former source first. The mark requires its epoch, and so cannot land behind a later fence.
    const fenced = await former.followed();
    const { state, epoch, attempt, source_process: note } = replicationOf(fenced);
    if (state !== 'Fenced' || isFailbackApproved(fenced)) return;
    const [id, own] = await Promise.all([clusterIdOf(successor), successor.followed()]);
    const { state: ownState } = replicationOf(own);
    if (fenced.source !== id || (ownState !== 'Promoted' && ownState !== 'Primary')) return;
    const mark = replacementNote(id, attempt ?? 0);
    if (note === mark) return;
    try {
      await former.changeReplication({ kind: 'TrustProcess', epoch, process: mark });
      return;
    } catch (error) {
      if (!isSessionOver(error)) throw error;
    }
  }
}

type Switchover = {
  readonly source: Pick<Source, 'admin'>;
  readonly standby: ClusterAdmin;
  readonly connectTimeoutMs: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
};

/** Retries only for a limited time, because the user waits for the command to redirect the clients. @throws FollowError */
export async function markAfterSwitchover({
  source,
  standby,
  connectTimeoutMs,
  clock,
  signal,
}: Switchover): Promise<void> {
  const deadlineMs = clock.nowMs() + connectTimeoutMs;
  for (;;) {
    try {
      return await markReplaced(source.admin, standby);
    } catch (error) {
      if (!isTransient(error) || signal.aborted || clock.nowMs() >= deadlineMs) {
        throw new FollowError(
          `the standby was promoted and accepts writes, but the source could not be marked as replaced (${(error as Error).message}), so it may serve outdated reads. ` +
            'Point your clients at the promoted cluster, and run this command again',
        );
      }
    }
    await pause(clock, RETRY_MS, signal);
  }
}

/**
 * Marks a source that an interrupted switchover left fenced. Unlike a repeated switchover, it never changes the
 * promoted cluster and never raises a fence, so it is safe during and after a failback.
 *
 * @returns whether the source is now marked; false if it needs no mark
 * @throws FollowError
 */
export async function finishSwitchover(options: Switchover & { readonly source: Source }): Promise<boolean> {
  const { source, standby } = options;
  const own = await standby.followed();
  const { promotion } = replicationOf(own);
  if (own.source !== null || promotion === undefined) return false;
  const connection = await source.connect();
  try {
    const { clusterId } = await connection.position();
    if (clusterId !== promotion.source) {
      throw new FollowError(
        `the cluster took over from cluster ${promotion.source}, but the address belongs to cluster ${clusterId}`,
      );
    }
    if (!(await connection.isQuorate())) return false;
  } finally {
    connection.close();
  }
  await markAfterSwitchover(options);
  return replicationOf(await source.admin.followed()).state === 'Fenced';
}
