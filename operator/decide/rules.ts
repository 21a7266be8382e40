/**
 * All rules, in the order of evaluation. The first one that returns an action or waits decides the reconciliation. If
 * the action of a `skippable` rule is blocked (the gate refuses it, or its last attempt failed), the later rules still
 * run. The other rules are not skippable, because later rules depend on their results: for example, the cluster's
 * identity, or whether its members should be running.
 */

import { authentication } from '../procedures/access/authentication.ts';
import { bootstrapCluster, finishBootstrap } from '../procedures/bootstrap/bootstrap.ts';
import { awaitEtcdVolumes } from '../procedures/bootstrap/import-etcd.ts';
import { initialize } from '../procedures/bootstrap/initialize.ts';
import { awaitRestoredData, awaitRestoredObjects, markCluster } from '../procedures/bootstrap/restored-objects.ts';
import { deletion } from '../procedures/deletion/deletion.ts';
import { handleDataMismatch } from '../procedures/healing/data-mismatch.ts';
import { heal } from '../procedures/healing/heal.ts';
import { continueReplacement } from '../procedures/healing/replace-member.ts';
import { stuckPods } from '../procedures/healing/stuck-pods.ts';
import { unreachableMembers } from '../procedures/healing/unreachable-members.ts';
import { unreadyPods } from '../procedures/healing/unready-pods.ts';
import { hibernate } from '../procedures/hibernation/hibernate.ts';
import { adopt } from '../procedures/identity/adopt.ts';
import { checkClusterId } from '../procedures/identity/cluster-id.ts';
import { foreignVolumes } from '../procedures/identity/foreign-volumes.ts';
import { moved } from '../procedures/identity/moved-cluster.ts';
import { orphanedStatefulSets } from '../procedures/identity/orphaned-statefulsets.ts';
import { restoreConflict } from '../procedures/identity/restore-conflict.ts';
import { addMembers } from '../procedures/membership/add-members.ts';
import { finishJoins } from '../procedures/membership/finish-joins.ts';
import { jointConsensus } from '../procedures/membership/joint-consensus.ts';
import { scaleDown } from '../procedures/membership/scale-down.ts';
import { sizeSets } from '../procedures/membership/size-statefulsets.ts';
import { updateTargetSize } from '../procedures/membership/target-size.ts';
import { quorumBack, quorumLoss } from '../procedures/recovery/quorum-loss.ts';
import { quorumRecovery } from '../procedures/recovery/quorum-recovery.ts';
import { admitRestore } from '../procedures/restore/admit-restore.ts';
import { checkBackups } from '../procedures/restore/check-backups.ts';
import { liftFence } from '../procedures/restore/fence.ts';
import { restoreArchive } from '../procedures/restore/restore-archive.ts';
import { restoreInPlace } from '../procedures/restore/restore-in-place.ts';
import { beginUpgrade } from '../procedures/rollout/begin-upgrade.ts';
import { refuseOldMembers } from '../procedures/rollout/refuse-old-members.ts';
import { replaceBrokenPods } from '../procedures/rollout/replace-broken-pods.ts';
import { rollingUpdate } from '../procedures/rollout/rolling-update.ts';
import { spreadVoters } from '../procedures/rollout/spread-voters.ts';
import { superviseRollout } from '../procedures/rollout/supervise-rollout.ts';
import { type Rule, skippable } from '../procedures/rule.ts';
import { follow } from '../procedures/standby/follow.ts';
import { protectFromPruning } from '../procedures/volumes/argocd-protection.ts';
import { chooseLargerSize, expandVolumes, revertExpansion } from '../procedures/volumes/expand-volumes.ts';
import { markVolumes } from '../procedures/volumes/mark-volumes.ts';
import { raiseRevision } from '../procedures/volumes/raise-revision.ts';
import { releaseDeadNodes } from '../procedures/volumes/release-dead-nodes.ts';
import { disposeVolumes } from '../procedures/volumes/scale-down-volumes.ts';
import { unblockTerminatingVolumes } from '../procedures/volumes/terminating-volumes.ts';
import { deleteUnboundVolumes } from '../procedures/volumes/unbound-volumes.ts';
import { wipeStaleVolumes } from '../procedures/volumes/wipe-stale-volumes.ts';
import type { ConfiguredView } from '../view/cluster-view.ts';
import { paused } from './paused.ts';

/** The rules for every RaftCluster. */
export const rules: readonly Rule[] = [
  // Whether the operator may act at all
  deletion,
  admitRestore,
  paused,
  awaitRestoredObjects,
  orphanedStatefulSets,
  initialize,

  // The cluster's identity, before any rule touches its members
  checkClusterId,
  restoreConflict,
  moved,
  adopt,
  foreignVolumes,
  awaitEtcdVolumes,
  awaitRestoredData,

  // The image, the volumes and the pods, which the members need to start
  refuseOldMembers,
  skippable(deleteUnboundVolumes),
  skippable(beginUpgrade),
  skippable(markVolumes),
  skippable(stuckPods),

  // The procedures that stop or restart members, also without a quorum
  restoreInPlace,
  skippable(superviseRollout),
  quorumRecovery,
  hibernate,
  // A non-participating pod may always be replaced, so reverting the spec repairs a broken rollout.
  skippable(replaceBrokenPods),

  // The bootstrap, from backups or empty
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
  // What must be settled before the membership changes
  quorumBack,
  jointConsensus,
  handleDataMismatch,
  skippable(liftFence),
  // New members reject all clients until authentication is enabled.
  skippable(authentication),
  skippable(raiseRevision),

  // Membership changes in progress
  skippable(updateTargetSize),
  skippable(continueReplacement),
  skippable(finishJoins),

  // Healing
  // Only a reachable leader can report that an unready follower still participates.
  skippable(unreachableMembers),
  skippable(heal),
  skippable(wipeStaleVolumes),
  skippable(unblockTerminatingVolumes),
  skippable(releaseDeadNodes),

  // Scaling, up before down
  skippable(addMembers),
  skippable(chooseLargerSize),
  skippable(expandVolumes),
  skippable(scaleDown),
  skippable(disposeVolumes),
  skippable(sizeSets),

  // Restarts of healthy members
  skippable(rollingUpdate),
  skippable(spreadVoters),

  // Work that no other rule waits for
  skippable(protectFromPruning),
  skippable(revertExpansion),
  follow,
  unreadyPods,
  skippable(markCluster),
];
