/**
 * All rules, in the order of evaluation. The first one that returns an action or waits decides the reconciliation. If
 * the action of a `skippable` rule is blocked (the gate refuses it, or its last attempt failed), the later rules still
 * run. The other rules are not skippable, because later rules depend on their results: for example, the cluster's
 * identity, or whether its members should be running.
 */

import { adopt } from './lifecycle/adopt.ts';
import { authentication } from './lifecycle/authentication.ts';
import { bootstrapCluster, finishBootstrap } from './lifecycle/bootstrap.ts';
import { checkClusterId } from './lifecycle/cluster-id.ts';
import { deletion } from './lifecycle/deletion.ts';
import { follow } from './lifecycle/follow.ts';
import { hibernate } from './lifecycle/hibernate.ts';
import { awaitEtcdVolumes } from './lifecycle/import-etcd.ts';
import { initialize } from './lifecycle/initialize.ts';
import { orphanedStatefulSets } from './lifecycle/orphaned-statefulsets.ts';
import { paused } from './lifecycle/paused.ts';
import { refuseOldMembers } from './lifecycle/refuse-old-members.ts';
import { addMembers } from './membership/add-members.ts';
import { finishJoins } from './membership/finish-joins.ts';
import { jointConsensus } from './membership/joint-consensus.ts';
import { scaleDown } from './membership/scale-down.ts';
import { sizeSets } from './membership/size-statefulsets.ts';
import { updateTargetSize } from './membership/target-size.ts';
import { handleDataMismatch } from './recovery/data-mismatch.ts';
import { heal } from './recovery/heal.ts';
import { moved } from './recovery/moved-cluster.ts';
import { quorumBack, quorumLoss } from './recovery/quorum-loss.ts';
import { quorumRecovery } from './recovery/quorum-recovery.ts';
import { continueReplacement } from './recovery/replace-member.ts';
import { restoreArchive } from './recovery/restore-archive.ts';
import { restoreConflict } from './recovery/restore-conflict.ts';
import { awaitRestoredData, awaitRestoredObjects, markCluster } from './recovery/restored-objects.ts';
import { stuckPods } from './recovery/stuck-pods.ts';
import { unreachableMembers } from './recovery/unreachable-members.ts';
import { unreadyPods } from './recovery/unready-pods.ts';
import { admitRestore } from './restore/admit-restore.ts';
import { checkBackups } from './restore/check-backups.ts';
import { liftFence } from './restore/fence.ts';
import { restoreInPlace } from './restore/restore-in-place.ts';
import { beginUpgrade } from './rollout/begin-upgrade.ts';
import { replaceBrokenPods } from './rollout/replace-broken-pods.ts';
import { rollingUpdate } from './rollout/rolling-update.ts';
import { spreadVoters } from './rollout/spread-voters.ts';
import { superviseRollout } from './rollout/supervise-rollout.ts';
import { type Rule, skippable } from './rule.ts';
import type { ConfiguredView } from './view/cluster-view.ts';
import { protectFromPruning } from './volumes/argocd-protection.ts';
import { chooseLargerSize, expandVolumes, revertExpansion } from './volumes/expand-volumes.ts';
import { foreignVolumes } from './volumes/foreign-volumes.ts';
import { markVolumes } from './volumes/mark-volumes.ts';
import { raiseRevision } from './volumes/raise-revision.ts';
import { releaseDeadNodes } from './volumes/release-dead-nodes.ts';
import { disposeVolumes } from './volumes/scale-down-volumes.ts';
import { unblockTerminatingVolumes } from './volumes/terminating-volumes.ts';
import { deleteUnboundVolumes } from './volumes/unbound-volumes.ts';
import { wipeStaleVolumes } from './volumes/wipe-stale-volumes.ts';

/** The rules for every RaftCluster. */
export const rules: readonly Rule[] = [
  deletion,
  admitRestore,
  paused,
  awaitRestoredObjects,
  orphanedStatefulSets,
  initialize,
  // Establish the cluster's identity before any rule touches its members.
  checkClusterId,
  restoreConflict,
  moved,
  adopt,
  foreignVolumes,
  awaitEtcdVolumes,
  awaitRestoredData,
  refuseOldMembers,
  skippable(deleteUnboundVolumes),
  skippable(beginUpgrade),
  skippable(markVolumes),
  skippable(stuckPods),
  restoreInPlace,
  skippable(superviseRollout),
  quorumRecovery,
  hibernate,
  // A non-participating pod may always be replaced, so reverting the spec repairs a broken rollout.
  skippable(replaceBrokenPods),
  checkBackups,
  restoreArchive,
  bootstrapCluster,
  skippable(finishBootstrap),
];

/**
 * The rules that run next if no quorum confirms the membership. Volume expansion comes first, because full disks may
 * have stopped the members.
 */
export const rulesWithoutConfiguration: readonly Rule[] = [skippable(expandVolumes), quorumLoss];

/** The rules that run instead if the membership is confirmed. */
export const rulesWithConfiguration: readonly Rule<ConfiguredView>[] = [
  quorumBack,
  jointConsensus,
  handleDataMismatch,
  skippable(liftFence),
  // New members reject all clients until authentication is enabled.
  skippable(authentication),
  skippable(raiseRevision),
  skippable(updateTargetSize),
  skippable(continueReplacement),
  skippable(finishJoins),
  // Only a reachable leader can report that an unready follower still participates.
  skippable(unreachableMembers),
  skippable(heal),
  skippable(wipeStaleVolumes),
  skippable(unblockTerminatingVolumes),
  skippable(releaseDeadNodes),
  skippable(addMembers),
  skippable(chooseLargerSize),
  skippable(expandVolumes),
  skippable(scaleDown),
  skippable(disposeVolumes),
  skippable(sizeSets),
  skippable(rollingUpdate),
  skippable(spreadVoters),
  skippable(protectFromPruning),
  skippable(revertExpansion),
  follow,
  unreadyPods,
  skippable(markCluster),
];
