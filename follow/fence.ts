/**
 * A fence stops writes to the source while reads and watches continue. Each fence carries the number of its switchover
 * attempt, so that an aborted attempt cannot lift the fence of a later one.
 */
import { type ClusterAdmin, changeIfSupported, clusterIdOf, replicationOf } from './cluster.ts';
import { FollowError, isRefusal } from './error.ts';
import type { Source, SourceConnection } from './source.ts';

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
  /** The number of the switchover attempt, which is the successor's epoch (see session.ts). */
  readonly attempt: number;
};

/** A Quorate source becomes `Fenced`: it refuses writes and lease renewals, and it can follow its successor later. */
export function quorateFence(admin: ClusterAdmin, { sourceId, successor, attempt }: FenceOptions): Fence {
  let raised: 'No' | 'WithAttempt' | 'Format5' = 'No';
  const raiseInFormat5 = async (): Promise<void> => {
    raised = 'No';
    const id = await clusterIdOf(admin);
    if (id !== sourceId) throw new FollowError(`the address belongs to cluster ${id}, not to the source ${sourceId}`);
    const { source: followed } = await admin.followed();
    if (followed !== null && followed !== successor) {
      throw new FollowError(`the source accepts no writes itself: it follows cluster ${followed}`);
    }
    raised = 'Format5';
    await admin.followCluster({ source: successor, revision: null });
  };
  const unfence = async (): Promise<void> => {
    const after = (await changeIfSupported(admin, { kind: 'Unfence', successor, attempt })) ?? (await admin.followed());
    // A format 5 fence shows as `Unverified`, and the user must lift it. The state `Fenced` is not an error here: it
    // means that a later attempt has fenced the source, and that fence must stay.
    if (after.source === successor && replicationOf(after).state === 'Unverified') {
      throw new FollowError('an earlier switchover left a fence of data format 5, which is not lifted automatically');
    }
  };
  return {
    async raise() {
      // Record the fence before sending the request, because a request with an unknown outcome must also be undone.
      raised = 'WithAttempt';
      try {
        const fenced = await changeIfSupported(admin, { kind: 'Fence', cluster: sourceId, successor, attempt });
        if (fenced === null) await raiseInFormat5();
      } catch (error) {
        if (!isRefusal(error)) throw error;
        raised = 'No';
        throw new FollowError(`the source refused to stop writes: ${(error as Error).message}`);
      }
    },
    async lift() {
      if (raised === 'WithAttempt') await unfence();
      if (raised === 'Format5') await admin.followCluster({ source: null, revision: null });
      raised = 'No';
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
  const id = BigInt(`0x${options.successor}`);
  const owner = BigInt.asUintN(32, id ^ (id >> 32n));
  const alarm = (owner << 32n) | BigInt(options.attempt);
  const isOwn = (memberId: bigint): boolean => memberId >> 32n === owner;
  const assertNoOtherAlarm = async (): Promise<void> => {
    if (!isExclusive || (await connection.corruptAlarms()).every(isOwn)) return;
    throw new FollowError(
      'etcd already has a CORRUPT alarm that this standby did not raise. Either its members hold different keys, or another switchover has fenced it. ' +
        'If release 0.1.0 was interrupted while switching to this standby, continue with --frozen',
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
      // Use a new connection, because a failure of the session's connection may have caused the abort.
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
