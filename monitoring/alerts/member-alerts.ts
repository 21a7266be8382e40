/** Alerts based on the members' own metrics, for clusters inside and outside Kubernetes. */
import { applyLagging } from './members/apply-lagging.ts';
import { certificateExpired } from './members/certificate-expired.ts';
import { certificateExpiring } from './members/certificate-expiring.ts';
import { clockSkew } from './members/clock-skew.ts';
import { commitSlow } from './members/commit-slow.ts';
import { connectionsNearLimit } from './members/connections-near-limit.ts';
import { corrupt } from './members/corrupt.ts';
import { eventLoopLagging } from './members/event-loop-lagging.ts';
import { followerLagging } from './members/follower-lagging.ts';
import { grpcRequestsFailing } from './members/grpc-requests-failing.ts';
import { grpcRequestsSlow } from './members/grpc-requests-slow.ts';
import { leaderChurn } from './members/leader-churn.ts';
import { limitNear } from './members/limit-near.ts';
import { logSyncSlow } from './members/log-sync-slow.ts';
import { memberDamaged } from './members/member-damaged.ts';
import { memberDown } from './members/member-down.ts';
import { memberParked } from './members/member-parked.ts';
import { memoryBudgetSpent } from './members/memory-budget-spent.ts';
import { noLeader } from './members/no-leader.ts';
import { noSpace } from './members/no-space.ts';
import { peerUnreachable } from './members/peer-unreachable.ts';
import { quorumAtRisk } from './members/quorum-at-risk.ts';
import { requestsFailing } from './members/requests-failing.ts';
import { rocksDbBacklog } from './members/rocksdb-backlog.ts';
import { slowWatchers } from './members/slow-watchers.ts';
import { snapshotLoop } from './members/snapshot-loop.ts';
import { snapshotsFailing } from './members/snapshots-failing.ts';
import { standbyBehind } from './members/standby-behind.ts';
import { volumeFillingUp } from './members/volume-filling-up.ts';
import { writesRefused } from './members/writes-refused.ts';
import type { Alert } from './types.ts';

export const memberAlerts: readonly Alert[] = [
  noLeader,
  quorumAtRisk,
  memberDown,
  corrupt,
  memberDamaged,
  memberParked,
  noSpace,
  volumeFillingUp,
  requestsFailing,
  writesRefused,
  limitNear,
  commitSlow,
  logSyncSlow,
  leaderChurn,
  followerLagging,
  standbyBehind,
  applyLagging,
  peerUnreachable,
  snapshotLoop,
  snapshotsFailing,
  slowWatchers,
  grpcRequestsFailing,
  grpcRequestsSlow,
  memoryBudgetSpent,
  eventLoopLagging,
  connectionsNearLimit,
  rocksDbBacklog,
  clockSkew,
  certificateExpiring,
  certificateExpired,
];
