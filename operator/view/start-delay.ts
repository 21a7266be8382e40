/** Measures how long a member has been down for a cause that its pod template may have, and how long that may take. */

import type { PodView } from '../observe/types.ts';
import { type Cause, causes, type StartKind, startTimeouts } from './causes.ts';
import type { ClusterView, Instance } from './cluster-view.ts';
import { toleratesRestart } from './connectivity.ts';
import { diagnose } from './diagnosis.ts';
import { runnableSinceMs } from './lost-members.ts';
import { readRollout } from './rollout-state.ts';
import { snapshotSeenMs } from './snapshot-transfer.ts';

export type StartDelay = { readonly kind: StartKind; readonly elapsedMs: number };

/** A cluster that does not retry gives an autoscaler this long to add a node. */
const ONLY_SCHEDULING_ATTEMPT_MS = 120_000;

/** Null if the member serves, or if no template would change its state. */
export function diagnoseStart(view: ClusterView, instance: Instance): StartDelay | null {
  const { cause, start: kind } = diagnose(view, instance);
  const { pod, differs } = instance;
  if (kind === null || (pod !== null && differs)) return null;
  const sinceMs = pod === null ? refusedSinceMs(view, instance) : delayedSinceMs(view, instance, pod, cause);
  return { kind, elapsedMs: view.nowMs - sinceMs };
}

function refusedSinceMs(view: ClusterView, instance: Instance): number {
  // The warning may be about the template that the StatefulSet held before the trial.
  const rollout = readRollout(view);
  const trialMs = rollout.kind === 'Trial' || rollout.kind === 'Repair' ? rollout.sinceMs : 0;
  return Math.max(instance.volume?.clusterId === null ? 0 : lostSinceMs(view, instance), trialMs);
}

function delayedSinceMs(view: ClusterView, instance: Instance, pod: PodView, cause: Cause): number {
  if (cause === 'ImageTooOld') return pod.createdMs;
  if (cause === 'JoinBlocked') return runnableSinceMs(pod);
  // The kubelet reaches the member, but the operator does not.
  if (pod.isReady) return Math.max(lostSinceMs(view, instance), runnableSinceMs(pod));
  const unreadyMs = Math.max(pod.createdMs, pod.readyChangedMs ?? 0, pod.node?.readySinceMs ?? 0);
  // Progress restarts the timer of a wait, but not that of an error.
  if (causes[cause].start === 'Error') return unreadyMs;
  return Math.max(unreadyMs, runnableSinceMs(pod), snapshotSeenMs(view, instance));
}

function lostSinceMs({ status, nowMs }: ClusterView, { name }: Instance): number {
  const lostSince = status.members?.find((member) => member.name === name)?.lostSince;
  return lostSince === undefined ? nowMs : Date.parse(lostSince);
}

export function isOverdue(view: ClusterView, instance: Instance, failures = 0): boolean {
  const delay = diagnoseStart(view, instance);
  return delay !== null && delay.elapsedMs >= startTimeoutMs(view, instance, delay.kind, failures);
}

/** @param failures each earlier failure doubles the timeout, up to 16 times, so that a slow start succeeds eventually */
export function startTimeoutMs(view: ClusterView, { pod }: Instance, kind: StartKind, failures: number): number {
  // A longer wait would not bring a node that an autoscaler has failed to provide.
  if (kind === 'Capacity') return startTimeouts.Capacity.trialMs;
  const awaitsNode = pod?.unschedulable != null && !toleratesRestart(view);
  const timeoutMs = awaitsNode ? ONLY_SCHEDULING_ATTEMPT_MS : startTimeouts[kind].trialMs;
  return timeoutMs * 2 ** Math.min(failures, 4);
}
