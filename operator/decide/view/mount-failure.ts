/** Decides when the attach and mount errors of a member's disk have lasted long enough to count. */

import type { ClusterView, Instance } from './cluster-view.ts';
import { toleratesRestart } from './connectivity.ts';
import { lostForMs, lostTimeoutMs } from './lost-members.ts';

/** Kubernetes detaches a disk from a lost node only after six minutes, and the storage may need several more. */
const ATTACH_TIMEOUT_MS = 900_000;
/** The kubelet's own retries overcome many mount errors, such as a device that appears late. */
const MOUNT_TIMEOUT_MS = 120_000;
/** With one or two voters, the service is down while the kubelet retries. */
const OUTAGE_MOUNT_TIMEOUT_MS = 30_000;

/** Whether the pod waits for the member's own disk, however briefly. */
export function awaitsDisk({ warning }: Instance): boolean {
  return warning?.cause === 'DiskAttach' || warning?.cause === 'DiskMount';
}

/** Whether a pod with the new template has had enough time to overcome a mount error. */
export function isMountOverdue(view: ClusterView, instance: Instance): boolean {
  const isOutage = instance.set === 'Voters' && !toleratesRestart(view);
  return hasMountFailedFor(view, instance, isOutage ? OUTAGE_MOUNT_TIMEOUT_MS : MOUNT_TIMEOUT_MS);
}

/** Whether a warning justifies giving up the disk once the healing timer has expired. */
export function isDiskAtFault(view: ClusterView, instance: Instance): boolean {
  if (instance.warning?.cause === 'DiskAttach') return (lostForMs(view, instance.name) ?? 0) >= ATTACH_TIMEOUT_MS;
  return hasMountFailedFor(view, instance, Math.min(MOUNT_TIMEOUT_MS, lostTimeoutMs(view, instance)));
}

/** The time counts from the first error, because the pod may have waited minutes for the attachment before it. */
function hasMountFailedFor({ nowMs }: ClusterView, { warning }: Instance, timeoutMs: number): boolean {
  return warning?.cause === 'DiskMount' && nowMs - warning.sinceMs >= timeoutMs;
}
