/** `Maintenance.Status`: this member's local view, available even when it serves no other calls. */
import { dbSizeOf, type MemberStatus } from '../../../server/api/member-status.ts';
import { etcdClusterId, etcdMemberId, etcdTerm } from '../../../store/cluster/index.ts';
import type { Membership } from '../../../store/types.ts';
import type { EtcdContext } from '../../context.ts';
import type { Call } from '../../grpc/call.ts';
import type { HeaderMessage } from '../../proto/header.ts';
import { reflected } from '../../proto/reflected.ts';
import { type Alarm, alarmName, raisedAlarms, replicatedAlarms } from './alarms.ts';

export const statusResponse = reflected<StatusResponse>('etcdserverpb.StatusResponse');

type StatusResponse = {
  readonly header: HeaderMessage;
  readonly version: string;
  readonly dbSize: number;
  readonly dbSizeInUse: number;
  readonly dbSizeQuota: number;
  readonly leader: bigint;
  readonly raftIndex: number;
  readonly raftTerm: number;
  readonly raftAppliedIndex: number;
  readonly errors: readonly string[];
  readonly isLearner: boolean;
  readonly storageVersion: string;
};

/** Timeout for fetching alarms from the leader. It is short because status must respond promptly without a leader. */
const ALARMS_TIMEOUT_MS = 500;

export async function status(etcd: EtcdContext, call: Call): Promise<StatusResponse> {
  // After a restart, wait for the member to catch up, so that clients do not see its position go backward. If that
  // takes too long, report the current position before the client times out.
  await etcd.member.caughtUp({ timeoutMs: etcd.limits.requestTimeoutMs / 2 }).catch(() => undefined);
  if (!etcd.policies.anonymousStatus) etcd.requireHealthAccess(call);
  const own = await etcd.member.status();
  const running = own.state === 'Parked' ? null : own;
  const membership = running?.membership ?? null;
  const errors = [...(await knownAlarms(etcd, membership)), ...errorsOf(own)];
  etcd.memberOf(call).recheck();
  const term = etcdTerm(membership, running?.term ?? 0);
  const size = running === null ? 0 : dbSizeOf(running);
  return {
    header: {
      cluster_id: BigInt(`0x${etcdClusterId({ clusterId: own.clusterId ?? '0', membership })}`),
      member_id: etcdMemberId(membership, running?.memberId ?? 0),
      revision: running?.store?.revision ?? 0,
      raft_term: term,
    },
    version: etcd.version,
    dbSize: size,
    // Report all space as in use, because RocksDB reclaims unused space automatically.
    dbSizeInUse: size,
    dbSizeQuota: running?.quota?.limitBytes ?? 0,
    leader: etcdMemberId(membership, running?.leader ?? 0),
    raftIndex: running?.commit ?? 0,
    raftTerm: term,
    raftAppliedIndex: running?.applied ?? 0,
    errors,
    isLearner: running?.role === 'Learner',
    storageVersion: etcd.storageVersion,
  };
}

function errorsOf(own: MemberStatus): readonly string[] {
  if (own.state === 'Parked') return [own.message];
  if (own.state === 'Joining') return ['etcdserver: this member is joining'];
  return own.leader === 0 ? ['etcdserver: no leader'] : [];
}

async function knownAlarms({ member }: EtcdContext, membership: Membership | null): Promise<readonly string[]> {
  let alarms: readonly Alarm[];
  try {
    alarms = await raisedAlarms(member, ALARMS_TIMEOUT_MS);
  } catch {
    alarms = replicatedAlarms(member);
  }
  return alarms.map((alarm) => `memberID:${etcdMemberId(membership, alarm.memberID)} alarm:${alarmName(alarm)} `);
}
