/**
 * Assigns each member the one cause that explains its state. Symptoms overlap, so the order matters: a cause that
 * protects the data precedes one that blames the disk.
 */

import type { ApiMember } from '../../client/api/membership.ts';
import type { ApiStatus } from '../../client/api/status.ts';
import type { PodView, Unschedulable } from '../observe/types.ts';
import { type Cause, type CausePolicy, causes } from './causes.ts';
import { bootstrapRecordOf, type ClusterView, type Instance, isDirectoryDeleted } from './cluster-view.ts';
import {
  hasCertificateError,
  isElectionStuck,
  isIsolated,
  isReadyButUnreachable,
  toleratesRestart,
} from './connectivity.ts';
import { isOnLostNode } from './lost-members.ts';
import { isDiskAtFault } from './mount-failure.ts';
import { awaitsScheduler, fileRestoreBlocker, lacksObject } from './pod-diagnosis.ts';
import { readRollout } from './rollout-state.ts';
import { isReceivingSnapshot } from './snapshot-transfer.ts';

export type Diagnosis = CausePolicy & { readonly cause: Cause };

/** The maximum interval between terminations in a crash loop. The kubelet backs off for up to five minutes. */
const CRASH_LOOP_MS = 600_000;

export function diagnose(view: ClusterView, instance: Instance): Diagnosis {
  const cause = findDataLoss(view, instance) ?? findCause(view, instance);
  return { cause, ...causes[cause] };
}

/** Whether the member responds, if only with a failing TLS handshake. */
export function isKnownToRun(instance: Instance): boolean {
  return instance.status !== null || hasCertificateError(instance);
}

/** Null unless the instance is known to lack the data with which its member is registered. */
function findDataLoss(view: ClusterView, instance: Instance): Cause | null {
  const { member, status, incarnation } = instance;
  if (member === null) return null;
  if (member.incarnation === '') return status === null ? null : 'NothingToImport';
  if (incarnation !== null && incarnation !== member.incarnation) return 'DataReplaced';
  if (status === null) return null;
  if (isDirectoryDeleted(instance)) return 'DirectoryDeleted';
  return status.reason === 'NoData' && hasMissedSnapshot(view, instance, member) ? 'SnapshotMissed' : null;
}

/**
 * Whether this initial member can no longer restore the bootstrap snapshot. That happens if its pod was recreated
 * without the snapshot before the member was bootstrapped.
 */
function hasMissedSnapshot(view: ClusterView, { pod }: Instance, { incarnation }: ApiMember): boolean {
  const bootstrapRecord = bootstrapRecordOf(view);
  const isInitialMember =
    bootstrapRecord?.founders.some((initialMember) => initialMember.incarnation === incarnation) === true;
  return isInitialMember && bootstrapRecord.snapshot_path !== undefined && pod !== null && pod.snapshot === null;
}

function findCause(view: ClusterView, instance: Instance): Cause {
  const { pod, status } = instance;
  if (pod === null) return classifyMissingPod(view, instance);
  if (status?.state === 'Parked') return parkedCauses[status.reason ?? 'NoData'] ?? 'NoData';
  if (isReceivingSnapshot(view, instance)) return 'ReceivingSnapshot';
  if (isKnownToRun(instance)) return classifyRunning(view, instance, pod);
  if (isReadyButUnreachable(instance)) return 'ReadyButUnreachable';
  if (isOnLostNode(instance)) return pod.node === null ? 'LocalDiskGone' : 'NodeLost';
  const cause = classifyPod(view, instance, pod);
  if (pod.deletionDueMs === null) return cause;
  // A node that the operator may not read passes as ready, but has no such time.
  const isOnlyHeld = pod.node?.readySinceMs !== undefined && instance.volume?.isTerminating === false;
  return isOnlyHeld || causes[cause].recovery === 'Never' ? 'Terminating' : 'StopUnconfirmed';
}

/** A newer member may report a reason that is not listed. */
const parkedCauses: Readonly<Record<NonNullable<ApiStatus['reason']>, Cause | undefined>> = {
  Damaged: 'DataUnusable',
  NotAMember: 'DataUnusable',
  Removed: 'DataUnusable',
  ForeignCluster: 'ForeignData',
  NewerFormat: 'ImageTooOld',
  NoData: 'NoData',
  Starting: 'BetweenRuns',
  Stopped: 'BetweenRuns',
};

function classifyMissingPod({ sets }: ClusterView, { set, ordinal, volume, warning }: Instance): Cause {
  if (warning !== null) return volume === null ? 'PodMissing' : 'PodRefused';
  const { start = 0, replicas = 0 } = sets[set] ?? {};
  return ordinal >= start && ordinal < start + replicas ? 'PodMissing' : 'Stopped';
}

function classifyRunning(view: ClusterView, instance: Instance, pod: PodView): Cause {
  const { status, isOutdated } = instance;
  if (isOnLostNode(instance)) return 'NodeDisconnected';
  // An outdated pod may mount a peer certificate that the leader rejects.
  if (status?.state === 'Joining') return isOutdated && isIsolated(view, instance) ? 'JoinBlocked' : 'Joining';
  if (reportsError(instance, pod)) return 'SidecarFailing';
  if (status === null) return 'CertificateError';
  if (pod.isReady) return 'Serving';
  if (view.configuration === null) return isElectionStuck(view, instance) ? 'NoLeader' : 'NoQuorum';
  return (status.leader ?? 0) === 0 ? 'NoLeader' : 'CatchingUp';
}

/** Classifies the pod of a member that does not respond. */
function classifyPod(view: ClusterView, instance: Instance, pod: PodView): Cause {
  if (pod.unschedulable !== null) return classifyUnschedulable(view, instance, pod.unschedulable);
  if (awaitsScheduler(instance)) return hasStrandedDisk(instance) ? 'NoSchedulerOrNode' : 'NoScheduler';
  const isDiskExcused = isKeptFromRunning(view, instance) || isVolumeUntried(view, instance, pod);
  if (reportsError(instance, pod)) return isDiskExcused ? 'ContainerError' : 'Crashing';
  if (pod.phase === 'Pending') return classifyPending(instance, pod, isDiskExcused);
  if (instance.isOpening && !pod.isReady) return isDiskExcused ? 'OpeningImpeded' : 'Opening';
  return isDiskExcused ? 'UnresponsiveImpeded' : 'Unresponsive';
}

function classifyUnschedulable(view: ClusterView, instance: Instance, unschedulable: Unschedulable): Cause {
  // The scheduler's message cannot tell a dead zone from a full one, because it also lists unrelated nodes.
  if (hasStrandedDisk(instance)) return 'DiskStranded';
  const needsLargerNode =
    view.sets[instance.set]?.hasRaisedRequest && unschedulable.causes.includes('InsufficientResources');
  return needsLargerNode && isSparedForTrial(view, instance) ? 'AwaitingCapacity' : 'Unschedulable';
}

/** Whether the member is down for its own trial, which interrupts no service. */
function isSparedForTrial(view: ClusterView, { name, set, isOutdated }: Instance): boolean {
  const rollout = readRollout(view);
  const isSubject = rollout.kind === 'Trial' && rollout.member === name && !isOutdated;
  return isSubject && (set === 'Readers' || toleratesRestart(view));
}

function classifyPending({ volume, warning }: Instance, pod: PodView, isDiskExcused: boolean): Cause {
  // The scheduler can place a pod by a deleted claim of the same name (kubernetes/kubernetes#128164).
  const isPodElsewhere = volume?.disk.kind === 'InNode' && volume.disk.isPodElsewhere;
  if (isPodElsewhere && warning?.cause === 'DiskMount') return 'PodMisplaced';
  const isWaiting = warning !== null || pod.containerProblem !== undefined;
  if (isDiskExcused) return isWaiting ? 'PodWaiting' : 'PullingImage';
  if (pod.snapshot === null) return 'DiskFailing';
  return isWaiting ? 'FetchBlocked' : 'FetchingBackup';
}

function reportsError(instance: Instance, pod: PodView): boolean {
  if (pod.isReady) return false;
  // The kubelet often shows a crash loop as a terminated container, without a waiting reason.
  if (pod.exitMessage !== undefined && instance.status === null && !instance.isOpening) return true;
  return pod.waitingReason !== null || pod.containerProblem?.cause === 'Failing' || lacksObject(instance);
}

/** A pod that has not started has not read its volume. A late initial member, which fetches a snapshot, has no data. */
function isVolumeUntried(view: ClusterView, instance: Instance, { node, phase, snapshot }: PodView): boolean {
  if (node === null || fileRestoreBlocker(view, instance) !== null) return true;
  return phase === 'Pending' && snapshot === null && !isDiskAtFault(view, instance);
}

/** Whether an image, a Secret, memory, Node.js or another container keeps the member from running. */
function isKeptFromRunning({ nowMs }: ClusterView, instance: Instance): boolean {
  const { pod } = instance;
  if (pod === null) return false;
  return (
    pod.containerProblem !== undefined ||
    (pod.waitingReason !== null && pod.waitingReason !== 'CrashLoopBackOff') ||
    (pod.oomKilledMs !== undefined && nowMs - pod.oomKilledMs < CRASH_LOOP_MS) ||
    isRuntimeFailing(pod, nowMs) ||
    lacksObject(instance)
  );
}

/** In a crash loop, the container briefly runs without an exit message. */
function isRuntimeFailing({ runtimeFailedMs, exitMessage }: PodView, nowMs: number): boolean {
  return runtimeFailedMs !== undefined && (exitMessage !== undefined || nowMs - runtimeFailedMs < CRASH_LOOP_MS);
}

function hasStrandedDisk({ volume }: Instance): boolean {
  return volume !== null && volume.disk.kind !== 'NotKnown' && volume.disk.isStranded === true;
}
