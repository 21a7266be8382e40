/** Turns what Kubernetes reports about a pod into typed causes. Rules decide by the cause, and only quote the message. */

import type { PodWarning, SchedulingCause, Unschedulable } from '../types.ts';
import { findName, says, splitWords } from './message-patterns.ts';
import { isVolumeFailure, type WarningEvent } from './warning-events.ts';

const schedulingCauses: readonly SchedulingCause[] = [
  'InsufficientResources',
  'TooManyPods',
  'HostPortTaken',
  'AntiAffinity',
  'TopologySpread',
  'NodeSelector',
  'Cordoned',
  'UnboundClaim',
];

/** Kubernetes retries a failing volume at least every 122 seconds. */
const VOLUME_RETRY_MS = 150_000;

export function classifyUnschedulable(message: string): Unschedulable {
  return { causes: schedulingCauses.filter((cause) => says(message, cause)), message };
}

/** Classifies a controller's warning about a pod that it could not create. */
export function classifyRefusal({ note, message, firstMs: sinceMs, lastMs }: WarningEvent): PodWarning {
  if (says(note, 'QuotaExceeded')) return { cause: 'QuotaExceeded', message, sinceMs, lastMs };
  return { cause: says(note, 'Claim') ? 'ClaimRefused' : 'PodRefused', message, sinceMs, lastMs };
}

/** Finds a ReplicaSet's warning about a pod of this Deployment. */
export function findDeploymentRefusal(events: readonly WarningEvent[], deployment: string): WarningEvent | undefined {
  return events.find(({ note }) => splitWords(note).some((word) => word.startsWith(`${deployment}-`)));
}

/**
 * Chooses the warning that keeps a scheduled pod from starting.
 * @param events the pod's warnings, oldest first
 * @param disk the name of the member's PersistentVolume
 */
export function explainPending(events: readonly WarningEvent[], disk: string | undefined): PodWarning | undefined {
  const ofVolumes = events.filter((event) => findFailingVolume(event, disk) !== undefined);
  // Example: the disk failed once, but a Secret is still missing. Only the Secret's warning keeps recurring.
  const latestMs = findLastMs(ofVolumes);
  const recurring = ofVolumes.filter(({ lastMs }) => latestMs - lastMs <= VOLUME_RETRY_MS);
  // A volume is attached, and then mounted. Only the latest step's warning still applies.
  const latest = recurring.at(-1) ?? events[0];
  if (latest === undefined) return undefined;
  // A mount error may have passed since its last event, and a new disk would not start a pod that lacks a Secret.
  const missing = recurring.find((event) => classifyStartFailure(event, disk) === 'MissingObject');
  const current = classifyStartFailure(latest, disk) === 'DiskMount' ? (missing ?? latest) : latest;
  const cause = classifyStartFailure(current, disk);
  // A driver that puts a request ID into its error causes a new event for each attempt.
  const reports = events.filter((event) => classifyStartFailure(event, disk) === cause);
  const { firstMs } = reports[0]!;
  const sinceMs = cause === 'DiskAttach' || cause === 'DiskMount' ? skipDriverOutage(firstMs, events, disk) : firstMs;
  return { cause, message: current.message, sinceMs, lastMs: findLastMs(reports) };
}

/** A throttled driver alternates between its own errors and the disk's. Its outage ends when a retry has none of its own. */
function skipDriverOutage(firstMs: number, events: readonly WarningEvent[], disk: string | undefined): number {
  const outageMs = findLastMs(events.filter((event) => classifyStartFailure(event, disk) === 'StorageDriver'));
  return outageMs < firstMs ? firstMs : outageMs + VOLUME_RETRY_MS;
}

function findLastMs(events: readonly WarningEvent[]): number {
  return Math.max(...events.map(({ lastMs }) => lastMs));
}

export function classifyStartFailure(event: WarningEvent, disk?: string): PodWarning['cause'] {
  const { reason, note } = event;
  if (says(note, 'MissingObject')) return 'MissingObject';
  if (says(note, 'MissingRuntime')) return 'MissingRuntime';
  const volume = findFailingVolume(event, disk);
  if (volume === undefined) return 'Unknown';
  if (volume !== disk) return says(note, 'NotFound') ? 'MissingVolumeSource' : 'Unknown';
  if (says(note, 'DriverFailure')) return 'StorageDriver';
  // The kubelet reports its own wait for the attachment as a failed mount.
  return reason === 'FailedAttachVolume' || says(note, 'AwaitsAttachment') ? 'DiskAttach' : 'DiskMount';
}

function findFailingVolume(event: WarningEvent, disk: string | undefined): string | undefined {
  const { note } = event;
  // The kubelet's summary lists the pod's volumes and claims, and a static PersistentVolume may share such a name.
  if (!isVolumeFailure(event) || says(note, 'VolumeSummary')) return undefined;
  return findName(note, 'NamedVolume') ?? splitWords(note).find((word) => word === disk);
}
