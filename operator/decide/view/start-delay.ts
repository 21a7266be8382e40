/** Classifies why a member does not serve yet, as far as its pod template may be the cause, and how long that may take. */

import type { PodView } from '../../observe/types.ts';
import type { ClusterView, Instance } from './cluster-view.ts';
import { isElectionStuck, isIsolated, toleratesRestart } from './connectivity.ts';
import { isOnLostNode, runnableSinceMs } from './lost-members.ts';
import { awaitsScheduler, lacksObject, problemOf } from './pod-diagnosis.ts';
import { readRollout } from './rollout-state.ts';
import { isReceivingSnapshot, snapshotSeenMs } from './snapshot-transfer.ts';

export type StartDelay = {
  /**
   * - `Error`: Kubernetes or the member reports one.
   * - `Silent`: no scheduler handles the pod, or the member runs but does not respond or finds no leader.
   * - `Busy`: the pod waits for a mount or another container, or the member is catching up.
   * - `Loading`: the pod pulls its image, or the member opens its data.
   */
  readonly kind: 'Error' | 'Silent' | 'Busy' | 'Loading';
  readonly elapsedMs: number;
};

const timeoutsMs = { Error: 30_000, Silent: 60_000, Busy: 600_000, Loading: 3_600_000 } as const;
/** A cluster that does not retry gives an autoscaler this long to add a node. */
const ONLY_SCHEDULING_ATTEMPT_MS = 120_000;

/** Null if the member serves, or if no template would change its state. */
export function diagnoseStart(view: ClusterView, instance: Instance): StartDelay | null {
  const { pod, status } = instance;
  if (pod === null) return diagnoseMissingPod(view, instance);
  if (pod.deletionDueMs !== null || isOnLostNode(instance) || instance.differs) return null;
  if (isReceivingSnapshot(view, instance)) return null;
  if (status !== null && status.state !== 'Member') return diagnoseNonMember(view, instance, pod);
  if (!pod.isReady) return diagnoseUnreadyPod(view, instance, pod);
  // The kubelet reaches the member, but the operator may not, for example because of a wrong client certificate.
  return status === null ? delaySince(view, 'Silent', lostSinceMs(view, instance), runnableSinceMs(pod)) : null;
}

function diagnoseMissingPod(view: ClusterView, instance: Instance): StartDelay | null {
  const { volume, warning } = instance;
  if (warning === null || volume === null) return null;
  // The warning may be about the template that the StatefulSet held before the trial.
  const rollout = readRollout(view);
  const trialMs = rollout.kind === 'Trial' || rollout.kind === 'Repair' ? rollout.sinceMs : 0;
  return delaySince(view, 'Error', volume.clusterId === null ? 0 : lostSinceMs(view, instance), trialMs);
}

/** Diagnoses a member that is joining or parked. */
function diagnoseNonMember(view: ClusterView, instance: Instance, pod: PodView): StartDelay | null {
  const { status, isOutdated } = instance;
  // An outdated pod may mount a peer certificate that the leader rejects.
  if (status?.state === 'Joining' && isOutdated && isIsolated(view, instance))
    return delaySince(view, 'Silent', runnableSinceMs(pod));
  return status?.reason === 'NewerFormat' ? delaySince(view, 'Error', pod.createdMs) : null;
}

function diagnoseUnreadyPod(view: ClusterView, instance: Instance, pod: PodView): StartDelay | null {
  const unreadyMs = Math.max(pod.createdMs, pod.readyChangedMs ?? 0, pod.node?.readySinceMs ?? 0);
  if (reportsError(instance, pod)) return delaySince(view, 'Error', unreadyMs);
  const kind = classifyWait(view, instance);
  return kind === null ? null : delaySince(view, kind, unreadyMs, runnableSinceMs(pod), snapshotSeenMs(view, instance));
}

function reportsError(instance: Instance, pod: PodView): boolean {
  // The kubelet often shows a crash loop as a terminated container, without a waiting reason.
  if (pod.exitMessage !== undefined && instance.status === null && !instance.isOpening) return true;
  return problemOf(pod) !== null || pod.containerProblem?.cause === 'Failing' || lacksObject(instance);
}

/** A delay that began at the latest of these times. */
function delaySince({ nowMs }: ClusterView, kind: StartDelay['kind'], ...timesMs: readonly number[]): StartDelay {
  return { kind, elapsedMs: nowMs - Math.max(...timesMs) };
}

function lostSinceMs({ status, nowMs }: ClusterView, { name }: Instance): number {
  const lostSince = status.members?.find((member) => member.name === name)?.lostSince;
  return lostSince === undefined ? nowMs : Date.parse(lostSince);
}

function classifyWait(view: ClusterView, instance: Instance): StartDelay['kind'] | null {
  const { pod, status, warning, isOpening } = instance;
  if (isOpening) return 'Loading';
  if (awaitsScheduler(instance)) return 'Silent';
  if (pod?.phase === 'Pending') return warning === null && pod.containerProblem === undefined ? 'Loading' : 'Busy';
  if (status === null) return 'Silent';
  if (view.configuration === null) return isElectionStuck(view, instance) ? 'Silent' : null;
  return (status.leader ?? 0) === 0 ? 'Silent' : 'Busy';
}

export function isOverdue(view: ClusterView, instance: Instance, failures = 0): boolean {
  const delay = diagnoseStart(view, instance);
  return delay !== null && delay.elapsedMs >= startTimeoutMs(view, instance, delay.kind, failures);
}

/** @param failures each earlier failure doubles the timeout, up to 16 times, so that a slow start succeeds eventually */
export function startTimeoutMs(
  view: ClusterView,
  { pod }: Instance,
  kind: StartDelay['kind'],
  failures: number,
): number {
  const awaitsNode = pod?.unschedulable != null && !toleratesRestart(view);
  const timeoutMs = awaitsNode ? ONLY_SCHEDULING_ATTEMPT_MS : timeoutsMs[kind];
  return timeoutMs * 2 ** Math.min(failures, 4);
}
