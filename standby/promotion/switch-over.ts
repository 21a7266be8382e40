/**
 * A planned switchover: fence the source cluster (stop its writes), replay its last revisions, and promote the standby
 * cluster. If a step before the promotion fails, the fence is lifted.
 */

import { pause } from '../../platform/runtime/clock.ts';
import { replicationOf } from '../clusters/cluster.ts';
import { FollowError, isSessionOver } from '../errors/error.ts';
import type { Fence } from '../fencing/fence.ts';
import type { Replicator } from '../replication/replicator.ts';
import type { Session } from '../session/session.ts';

export type Switched = { readonly revision: number; readonly pauseMs: number };

/** How long the standby may take to catch up while the source is fenced. After that, the switchover is aborted. */
const CATCH_UP_TIMEOUT_MS = 10_000;

/**
 * Switches over to the standby. The replicator must already be streaming.
 * @param fence the fence for the source; null if the user has stopped all writers
 */
export async function switchOver(replicator: Replicator, fence: Fence | null): Promise<Switched> {
  const { session } = replicator;
  const { clock, onMessage } = session.context;
  if ((await replicator.catchUp()) === 1) throw new FollowError('the source is empty: there is nothing to take over');
  onMessage(`both clusters hold the same keys at revision ${await replicator.compare()}`);
  await replicator.sync();
  await replicator.catchUp();
  session.signal.throwIfAborted();
  const startMs = clock.nowMs();
  let revision: number;
  try {
    await fence?.raise();
    revision = await catchUpInTime(replicator);
    await replicator.syncLeases('All');
    if (!(await replicator.hasSameUsers())) {
      throw new FollowError('users or roles changed during the switchover, which was aborted: try again');
    }
  } catch (error) {
    await lift(fence);
    throw error;
  }
  await promote(session, fence, revision);
  return { revision, pauseMs: clock.nowMs() - startMs };
}

async function catchUpInTime(replicator: Replicator): Promise<number> {
  const done = new AbortController();
  const timeout = async (): Promise<never> => {
    await pause(replicator.session.context.clock, CATCH_UP_TIMEOUT_MS, done.signal);
    throw new FollowError(
      `the standby did not catch up within ${CATCH_UP_TIMEOUT_MS / 1000} s, and the switchover was aborted: try again`,
    );
  };
  try {
    return await Promise.race([replicator.catchUp(), timeout()]);
  } finally {
    done.abort();
  }
}

/**
 * Promotes the standby. After a failure, the fence is lifted only if the promotion can no longer take effect. Otherwise
 * both clusters could accept writes.
 */
async function promote(session: Session, fence: Fence | null, revision: number): Promise<void> {
  try {
    await session.change({ kind: 'Promote', revision });
  } catch (error) {
    const outcome = await settle(session).catch(() => 'Unknown' as const);
    if (outcome === 'Promoted') return;
    if (outcome === 'Unknown') {
      throw new FollowError(
        `it is unknown whether the standby was promoted (${(error as Error).message}), so the source stays fenced. Check quorate status of the standby, and switch again if it still follows`,
      );
    }
    await lift(fence);
    throw error;
  }
}

/**
 * Determines the outcome of a failed promotion request. It starts a new epoch (session number) on the standby, which
 * cancels the request if it is still in flight.
 */
async function settle(session: Session): Promise<'Promoted' | 'Canceled' | 'Unknown'> {
  const { epoch, sourceId: source } = session;
  const { standby } = session.context;
  await standby.changeReplication({ kind: 'Attach', source, epoch: epoch + 1 }).catch((refusal: unknown) => {
    if (!isSessionOver(refusal)) throw refusal;
  });
  const followed = await standby.followed();
  const now = replicationOf(followed);
  if (now.promotion?.epoch === epoch) return 'Promoted';
  return followed.source === source && now.state !== 'Fenced' && now.epoch > epoch ? 'Canceled' : 'Unknown';
}

async function lift(fence: Fence | null): Promise<void> {
  try {
    await fence?.lift();
  } catch (error) {
    throw new FollowError(
      `the switchover was aborted, but the source may still refuse writes (${(error as Error).message}). Switch again, or ${fence!.remedy}`,
    );
  }
}
