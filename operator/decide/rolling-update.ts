/**
 * Brings outdated pods up to date, one at a time; each has to be back, caught up and ready for a while before the next.
 * Pods without a vote come first, then followers from the highest ordinal down, and the leader last, after it has
 * handed over. Healthy voters go through the Eviction API, so that the API server arbitrates between this and a drain.
 */
import type { PodView, VolumeView } from '../observe/types.ts';
import {
  type ClusterView,
  type ConfiguredView,
  endOfMembers,
  type Instance,
  objectionToRestart,
  ref,
} from './cluster-view.ts';
import { problemOf, whyUnresponsive } from './pod-diagnosis.ts';
import { objectionToRestartUnprotected } from './refused-writes.ts';
import { canBeUpdated } from './replace-broken-pods.ts';
import { action, externalBlocker, firstOf, note, type Outcome, type Rule, SOON_MS, skip } from './rule.ts';
import { transferLeadership } from './transfer-leadership.ts';
import { otherVersion } from './upgrade-path.ts';

const RESIZE_TIMEOUT_MS = 300_000;

export const rollingUpdate: Rule<ConfiguredView> = (view) => {
  const outdated = view.instances.filter((instance) => needsRestart(view, instance));
  if (outdated.length === 0) {
    const mismatches = view.instances.flatMap((instance) => otherVersion(view, instance) ?? []);
    return mismatches[0] === undefined ? skip : externalBlocker(mismatches[0]);
  }
  const names = outdated.map(({ name }) => name).join(', ');
  if (view.spec.updateStrategy.type === 'Manual') {
    return externalBlocker(`spec.updateStrategy.type is Manual: to update the outdated pods, delete pod ${names}`);
  }
  const unsettled = firstOf(
    view.instances.filter(({ isWanted }) => isWanted).map((instance) => settled(view, instance)),
  );
  if (unsettled.kind !== 'Skip') return unsettled;
  const next = [...outdated].sort((a, b) => rank(view, a) - rank(view, b) || b.ordinal - a.ordinal)[0]!;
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
 * Whether a volume's file system does not grow while the pod runs. Most do so within a minute or two. One that has not
 * grown as a newer pod started would not with the next either.
 */
function isResizeStuck({ nowMs }: ClusterView, { resizePendingSinceMs }: VolumeView, { createdMs }: PodView): boolean {
  if (resizePendingSinceMs === null || createdMs > resizePendingSinceMs) return false;
  return nowMs - resizePendingSinceMs >= RESIZE_TIMEOUT_MS;
}

/** Waits until this member is well, and has been for long enough to go on to the next. */
function settled(view: ClusterView, instance: Instance): Outcome {
  const { pod, name, isHealthy, member, status } = instance;
  const { minReadySeconds } = view.spec.updateStrategy;
  if (pod === null && instance.warning !== null)
    return isRefusedNewVolume(view, instance) ? skip : note(whyUnresponsive(instance));
  if (pod === null || pod.deletionDueMs !== null) return note(`the rollout is waiting for pod ${name}`, SOON_MS);
  const trouble = problemOf(pod);
  if (trouble !== null) return note(trouble);
  // A member that is to join, or is parked, has no vote, and another rule deals with it.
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
 * Whether the StatefulSet cannot create the claim of a new member. Restarted pods are still recreated then: they have their
 * claims, and the controller handles lower ordinals first. A refused pod is different: the next one may be refused too.
 */
function isRefusedNewVolume(view: ClusterView, { set, ordinal, volume }: Instance): boolean {
  return volume === null && ordinal >= endOfMembers(view, set);
}

function rank({ leader }: ClusterView, { member, name }: Instance): number {
  if (member?.role !== 'Voter') return 0;
  return leader?.name === name ? 2 : 1;
}

/** Restarts a member: by the Eviction API where there is a budget, and only while the others are a healthy quorum. */
export function restart(view: ClusterView, instance: Instance, reason: string): Outcome {
  const pod = instance.pod!;
  const { name, member } = instance;
  if (member?.role !== 'Voter') return action({ kind: 'DeletePod', pod: ref(pod) }, name, reason);
  const objection = objectionToRestartUnprotected(view) ?? objectionToRestart(view, instance);
  if (objection !== null) return note(`${name} is not restarted yet: ${objection}`);
  if (view.leader?.name === name && view.voters.length > 1) return transferLeadership(view, instance, reason);
  const { pdb } = view.observed;
  if (pdb === null) return action({ kind: 'DeletePod', pod: ref(pod) }, name, reason);
  if (pdb.disruptionsAllowed === 0)
    return note(`the PodDisruptionBudget does not currently allow evicting ${name}`, SOON_MS);
  return action({ kind: 'EvictPod', pod: ref(pod) }, name, reason);
}
