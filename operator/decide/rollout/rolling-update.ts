/**
 * Updates outdated pods one at a time. Each member must catch up and stay ready for `minReadySeconds` before the next
 * one restarts. Stuck pods go first, then non-voters, followers from the highest ordinal down, and finally the leader
 * after a leadership transfer. Ready voters are evicted through the Eviction API, so that the API server arbitrates
 * between rollouts and drains.
 */
import type { PodView, VolumeView } from '../../observe/types.ts';
import { transferLeadership } from '../membership/transfer-leadership.ts';
import {
  action,
  consequence,
  externalBlocker,
  firstOf,
  note,
  type Outcome,
  type Rule,
  SOON_MS,
  skip,
} from '../rule.ts';
import {
  type ClusterView,
  type ConfiguredView,
  canBeUpdated,
  endOfMembers,
  type Instance,
  ref,
} from '../view/cluster-view.ts';
import { problemOf, whyUnresponsive } from '../view/pod-diagnosis.ts';
import { otherVersion } from '../view/upgrade-path.ts';
import { usableSize } from '../volumes/foreign-volumes.ts';

const RESIZE_TIMEOUT_MS = 300_000;
/** How long the rollout waits for an outdated member to become healthy without a restart. */
const RECOVERY_TIMEOUT_MS = 60_000;

export const rollingUpdate: Rule<ConfiguredView> = (view) => {
  const outdated = view.instances.filter((instance) => instance.isWanted && needsRestart(view, instance));
  if (outdated.length === 0) {
    const mismatches = view.instances.flatMap((instance) => otherVersion(view, instance) ?? []);
    return mismatches[0] === undefined ? skip : externalBlocker(mismatches[0]);
  }
  const names = outdated.map(({ name }) => name).join(', ');
  if (view.spec.updateStrategy.type === 'Manual') {
    return externalBlocker(`spec.updateStrategy.type is Manual: to update the outdated pods, delete pod ${names}`);
  }
  // During a scale-down, only pods that the scale-down may be waiting for restart.
  const isScalingDown = view.instances.some(({ isWanted, member }) => !isWanted && member !== null);
  const next = outdated
    .filter((one) => !isScalingDown || one.member === null || (!one.isHealthy && isStuck(view, one)))
    .sort((a, b) => rank(view, a) - rank(view, b) || b.ordinal - a.ordinal)[0];
  if (next === undefined) return consequence('the rollout is waiting for the scale-down to finish');
  // A stuck pod never settles, so waiting for it would keep a corrected spec from repairing it.
  const awaited = view.instances.filter((one) => one.isWanted && !isStuck(view, one));
  const unsettled = firstOf(awaited.map((instance) => settled(view, instance)));
  if (unsettled.kind !== 'Skip') return unsettled;
  const reason = canBeUpdated(view, next)
    ? 'the pod template is outdated'
    : 'the volume was expanded, and resizing its file system requires a restart';
  return restart(view, next, reason);
};

function needsRestart(view: ClusterView, instance: Instance): boolean {
  const { pod, volume } = instance;
  if (pod === null || pod.deletionDueMs !== null) return false;
  return canBeUpdated(view, instance) || (volume !== null && !volume.isTerminating && isResizeStuck(view, volume, pod));
}

/**
 * Whether the online resize of a volume's file system is stuck. A resize usually takes a minute or two. Returns false
 * if the pod was already restarted during the resize, because another restart would not help.
 */
function isResizeStuck({ nowMs }: ClusterView, { resizePendingSinceMs }: VolumeView, { createdMs }: PodView): boolean {
  if (resizePendingSinceMs === null || createdMs > resizePendingSinceMs) return false;
  return nowMs - resizePendingSinceMs >= RESIZE_TIMEOUT_MS;
}

/** Waits until this member has been healthy long enough for the rollout to proceed. */
function settled(view: ClusterView, instance: Instance): Outcome {
  const { pod, name, isHealthy, member, status } = instance;
  const { minReadySeconds } = view.spec.updateStrategy;
  if (member === null && instance.ordinal >= usableSize(view, instance.set)) return skip;
  if (pod === null && instance.warning !== null)
    return isRefusedNewVolume(view, instance) ? skip : note(whyUnresponsive(instance));
  if (pod === null || pod.deletionDueMs !== null) return note(`the rollout is waiting for pod ${name}`, SOON_MS);
  const problem = problemOf(pod);
  if (problem !== null) return note(problem);
  // Do not wait for a pod that is outside the Raft configuration and parked (not participating). It has no vote, and
  // another rule adds or wipes it.
  if (member === null && status?.state === 'Parked') return skip;
  if (instance.differs) return note(`the rollout is waiting until the data of ${name} matches the majority's`, null);
  if (!isHealthy) return note(`the rollout is waiting until ${name} is healthy and has caught up`, SOON_MS);
  if (!pod.isReady) return note(`the rollout is waiting until pod ${name} is ready`, SOON_MS);
  const readyMs = view.nowMs - (pod.readyChangedMs ?? view.nowMs);
  if (readyMs < minReadySeconds * 1000) {
    return note(
      `the rollout is waiting until ${name} has been ready for ${minReadySeconds} s`,
      minReadySeconds * 1000 - readyMs,
    );
  }
  const mismatch = otherVersion(view, instance);
  return mismatch === null ? skip : externalBlocker(`the rollout is stopped: ${mismatch}`);
}

/**
 * Whether a pod is missing because the API server rejects the claim of a new member. This does not block the rollout:
 * existing members already have claims, and the StatefulSet controller recreates their pods first because they have
 * lower ordinals. A rejection of the pod itself does block the rollout, because a restarted pod may be rejected too.
 */
function isRefusedNewVolume(view: ClusterView, { set, ordinal, volume }: Instance): boolean {
  return volume === null && ordinal >= endOfMembers(view, set);
}

/**
 * Whether an outdated pod stays unready although its member runs: a sidecar fails, or the member cannot keep up with
 * the leader. `replaceBrokenPods` handles members that do not run.
 */
function isStuck(view: ClusterView, instance: Instance): boolean {
  const { pod, status, isHealthy, differs } = instance;
  if (pod === null || pod.isReady || pod.deletionDueMs !== null || !canBeUpdated(view, instance)) return false;
  if (status?.state !== 'Member' || differs) return false;
  const unreadyMs = view.nowMs - (pod.readyChangedMs ?? pod.createdMs);
  return pod.containerProblem !== undefined || (!isHealthy && unreadyMs >= RECOVERY_TIMEOUT_MS);
}

function rank(view: ClusterView, instance: Instance): number {
  const isLeader = view.leader?.name === instance.name;
  if (isStuck(view, instance)) return !instance.isHealthy ? -3 : isLeader ? -1 : -2;
  if (instance.member?.role !== 'Voter') return 0;
  return isLeader ? 2 : 1;
}

/**
 * Restarts a member. A ready voter is evicted if there is a budget. An unready pod already counts as disrupted, and the
 * API server would reject its eviction while too few others are ready.
 */
export function restart(view: ClusterView, instance: Instance, reason: string): Outcome {
  const { name, member, pod } = instance;
  const { pdb } = view.observed;
  const isEvicted = member?.role === 'Voter' && pdb !== null && pod!.isReady;
  let first: Outcome | null = null;
  if (view.leader?.name === name && view.voters.length > 1) first = transferLeadership(view, instance, reason);
  else if (isEvicted && pdb.disruptionsAllowed === 0)
    first = note(`the PodDisruptionBudget does not currently allow evicting ${name}`, SOON_MS);
  return action({ kind: isEvicted ? 'EvictPod' : 'DeletePod', pod: ref(pod!) }, name, reason, first);
}
