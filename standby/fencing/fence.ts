/**
 * A fence stops writes to the source cluster, so that its standby can take over. Reads and watches continue. Each fence
 * carries the number of its switchover attempt, so that an aborted attempt cannot lift the fence of a later one.
 */

import { type ClusterAdmin, replicationOf } from '../clusters/cluster.ts';
import type { Source, SourceConnection } from '../clusters/source.ts';
import { FenceOutdated, FollowError, isRefusal } from '../errors/error.ts';
import { classifyRefusal } from '../errors/refusal-cause.ts';

export type Fence = {
  raise(): Promise<void>;
  /** Lifts this fence and those of the standby's earlier attempts. */
  lift(): Promise<void>;
  /** How the user lifts the fence if `lift` fails. */
  readonly remedy: string;
};

export type FenceOptions = {
  readonly sourceId: string;
  /** The ID of the cluster that takes over. */
  readonly successor: string;
  /** The number of the switchover attempt, which is the sequence number of the successor's session (see session/). */
  readonly attempt: number;
};

/**
 * Fences a Quorate source. The source then refuses writes and lease renewals, and can later become a standby of its
 * successor.
 */
export function quorateFence(admin: ClusterAdmin, { sourceId, successor, attempt }: FenceOptions): Fence {
  let isRaised = false;
  const unfence = async (): Promise<void> => {
    const after = await admin.changeReplication({ kind: 'Unfence', successor, attempt });
    // The source may still be fenced, for two reasons:
    // - `Unverified`: the fence was raised in the older data format 5, and the user must lift it.
    // - `Fenced`: a later attempt raised its own fence, which must stay. This is not an error.
    if (after.source === successor && replicationOf(after).state === 'Unverified') {
      throw new FollowError('an earlier switchover left a fence of data format 5, which is not lifted automatically');
    }
  };
  return {
    async raise() {
      // Set this before sending the request, so that `lift` also undoes a request whose outcome is unknown.
      isRaised = true;
      try {
        await admin.changeReplication({ kind: 'Fence', cluster: sourceId, successor, attempt });
      } catch (error) {
        if (!isRefusal(error)) throw error;
        isRaised = false;
        const message = `the source refused to stop writes: ${(error as Error).message}`;
        throw classifyRefusal(error) === 'FenceLifted' ? new FenceOutdated(message) : new FollowError(message);
      }
    },
    async lift() {
      if (isRaised) await unfence();
      isRaised = false;
    },
    remedy: 'send POST /v1/follow with {"source":null,"revision":null} to the source',
  };
}

/**
 * Fences etcd with a CORRUPT alarm, which makes etcd refuse writes. etcd accepts any member ID for an alarm, so this
 * function uses the member ID to identify the fence: 32 bits are derived from the successor's ID, and 32 bits hold the
 * attempt number.
 * @param isExclusive whether to fail if etcd has a CORRUPT alarm that this standby did not raise
 */
export function etcdFence(
  source: Source,
  connection: SourceConnection,
  options: FenceOptions,
  isExclusive: boolean,
): Fence {
  const alarm = (alarmOwner(options.successor) << 32n) | BigInt(options.attempt);
  const isOwn = (memberId: bigint): boolean => isFenceFor(options.successor, memberId);
  const assertNoOtherAlarm = async (): Promise<void> => {
    if (!isExclusive || (await connection.corruptAlarms()).every(isOwn)) return;
    throw new FollowError(
      'etcd already has a CORRUPT alarm that this standby did not raise. Either its members hold different keys, or another switchover has fenced it. ' +
        'If an interrupted switchover to this standby raised the alarm, continue with --writers-stopped',
    );
  };
  let isRaised = false;
  return {
    async raise() {
      await assertNoOtherAlarm();
      isRaised = true;
      await connection.setCorruptAlarm(alarm, true);
      // Another standby may have raised its alarm at the same time.
      await assertNoOtherAlarm();
    },
    async lift() {
      if (!isRaised) return;
      // Use a new connection, because the switchover may have been aborted when the old one failed.
      const fresh = await source.connect();
      try {
        for (const memberId of await fresh.corruptAlarms()) {
          if (isOwn(memberId) && memberId <= alarm) await fresh.setCorruptAlarm(memberId, false);
        }
      } finally {
        fresh.close();
      }
      isRaised = false;
    },
    remedy: 'run etcdctl alarm disarm',
  };
}

/** Whether etcd's CORRUPT alarm with this member ID is a fence in favor of the cluster `successor`. */
export function isFenceFor(successor: string, memberId: bigint): boolean {
  return memberId >> 32n === alarmOwner(successor);
}

function alarmOwner(successor: string): bigint {
  const id = BigInt(`0x${successor}`);
  return BigInt.asUintN(32, id ^ (id >> 32n));
}
