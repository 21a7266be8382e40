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
/** After 25 events for a pod, the kubelet may send one per five minutes. Its next attempt can end four minutes later. */
const MOUNT_SILENCE_MS = 600_000;

/** Whether the pod waits for the member's own disk, however briefly. */
export function awaitsDisk({ warning }: Instance): boolean {
  return warning?.cause === 'DiskAttach' || warning?.cause === 'DiskMount';
}

/**
 * Whether a pod with the new template has had enough time to overcome a mount error. The time counts from the first
 * error, because the pod may have waited minutes for the attachment before it.
 */
export function isMountOverdue(view: ClusterView, { set, warning }: Instance): boolean {
  const timeoutMs = set === 'Voters' && !toleratesRestart(view) ? OUTAGE_MOUNT_TIMEOUT_MS : MOUNT_TIMEOUT_MS;
  return warning?.cause === 'DiskMount' && view.nowMs - warning.sinceMs >= timeoutMs;
}

/** Whether a warning justifies giving up the disk once the healing timer has expired. */
export function isDiskAtFault(view: ClusterView, instance: Instance): boolean {
  const { name, warning } = instance;
  // The attach controller reports only once that another node has the disk, but it also reports its success.
  if (warning?.cause === 'DiskAttach')
    return Math.min(view.nowMs - warning.sinceMs, lostForMs(view, name) ?? 0) >= ATTACH_TIMEOUT_MS;
  if (warning?.cause !== 'DiskMount') return false;
  // The kubelet reports each failed mount, but no success. Silence may mean that it is applying fsGroup to an intact disk.
  const hasLasted = warning.lastMs - warning.sinceMs >= Math.min(MOUNT_TIMEOUT_MS, lostTimeoutMs(view, instance));
  return hasLasted && view.nowMs - warning.lastMs < MOUNT_SILENCE_MS;
}
