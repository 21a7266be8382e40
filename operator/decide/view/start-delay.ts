/** Classifies why a member does not serve yet, as far as its pod template may be the cause, and how long that may take. */
import type { ClusterView, Instance } from './cluster-view.ts';
import { isCutOff, isIsolated, toleratesRestart } from './connectivity.ts';
import { isOnLostNode, runnableSinceMs } from './lost-members.ts';
import { awaitsScheduler, lacksObject, problemOf } from './pod-diagnosis.ts';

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
  const { name, pod, volume, status, warning } = instance;
  const since = (kind: StartDelay['kind'], ...timesMs: readonly number[]): StartDelay => ({
    kind,
    elapsedMs: view.nowMs - Math.max(...timesMs),
  });
  const lostSince = view.status.members?.find((member) => member.name === name)?.lostSince;
  const lostMs = lostSince === undefined ? view.nowMs : Date.parse(lostSince);
  if (pod === null) {
    if (warning === null || volume === null) return null;
    // The warning may be about the template that the StatefulSet held before the trial.
    const trialMs = Date.parse(view.status.rollout?.trial?.since ?? '') || 0;
    return since('Error', volume.clusterId === null ? 0 : lostMs, trialMs);
  }
  if (pod.deletionDueMs !== null || isOnLostNode(instance) || instance.differs) return null;
  if (status?.state === 'Joining' && instance.isOutdated && isIsolated(view, instance))
    return since('Silent', runnableSinceMs(pod));
  if (status !== null && status.state !== 'Member')
    return status.reason === 'NewerFormat' ? since('Error', pod.createdMs) : null;
  if (pod.isReady) return status === null ? since('Silent', lostMs, runnableSinceMs(pod)) : null;
  const unreadyMs = Math.max(pod.createdMs, pod.readyChangedMs ?? 0, pod.node?.readySinceMs ?? 0);
  const hasFailingContainer = pod.containerProblem !== undefined && !/not (finished|ready)$/.test(pod.containerProblem);
  // The kubelet often shows a crash loop as a terminated container, without a waiting reason.
  if (pod.exitMessage !== undefined && status === null && !instance.isOpening) return since('Error', unreadyMs);
  if (problemOf(pod) !== null || hasFailingContainer || lacksObject(instance)) return since('Error', unreadyMs);
  const kind = classifyWait(view, instance);
  return kind === null ? null : since(kind, unreadyMs, runnableSinceMs(pod));
}

function classifyWait(view: ClusterView, instance: Instance): StartDelay['kind'] | null {
  const { pod, status, warning, isOpening } = instance;
  if (isOpening) return 'Loading';
  if (awaitsScheduler(instance)) return 'Silent';
  if (pod?.phase === 'Pending') return warning === null && pod.containerProblem === undefined ? 'Loading' : 'Busy';
  if (status === null) return 'Silent';
  if (view.configuration === null) return isCutOff(view, instance) ? 'Silent' : null;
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
