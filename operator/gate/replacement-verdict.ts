/** Words the verdicts of replacement.ts. If a member keeps its volume, the verdict tells the user why, and what to do. */

import { labels } from '../api/names.ts';
import { findHomeNode, type NodeView } from '../observe/types.ts';
import type { Cause } from '../view/causes.ts';
import type { ClusterView, Instance } from '../view/cluster-view.ts';
import { certificateAdvice, isIsolated, isolationAdvice } from '../view/connectivity.ts';
import type { Diagnosis } from '../view/diagnosis.ts';
import { lostTimeoutMs } from '../view/lost-members.ts';
import {
  eventsOfSet,
  fileRestoreBlocker,
  hasUnknownCause,
  lostDiskAdvice,
  nodeFencingAdvice,
  whyUnresponsive,
} from '../view/pod-diagnosis.ts';
import { deadNodeBlocker } from './dead-node.ts';

export type Verdict =
  | { readonly kind: 'Replace'; readonly why: string }
  /** The member may return with its data once the cause is fixed. */
  | { readonly kind: 'Await'; readonly why: string }
  /** The member is left alone. `why` is null if there is nothing to report. */
  | { readonly kind: 'Leave'; readonly why: string | null };

type Kept = Exclude<Verdict, { kind: 'Replace' }>;

/** Omits the elapsed time: a changing plan would cause a status write in every reconciliation. */
export function describeUnavailability({ spec }: ClusterView): string {
  return `it has been unavailable for more than ${spec.healing.notReadyAfterSeconds} s`;
}

export function describeDataLoss({ incarnation, member, status }: Instance, cause: Cause): string {
  switch (cause) {
    case 'DataReplaced':
      return `its data is lost: the volume holds incarnation ${incarnation}, not ${member?.incarnation}`;
    case 'DirectoryDeleted':
      return 'its data directory was deleted';
    case 'NothingToImport':
      return 'its volume has no data to import';
    case 'SnapshotMissed':
      return 'it never restored the snapshot, and its pod no longer has it';
    default:
      return `it is parked as ${status?.reason}`;
  }
}

export function explainRunning(view: ClusterView, instance: Instance, cause: Cause): Kept {
  const { status } = instance;
  if (status === null) return { kind: 'Await', why: certificateAdvice(instance) };
  const parked = `it is parked as ${status.reason}: ${status.message ?? ''}`;
  switch (cause) {
    case 'ForeignData':
      return {
        kind: 'Leave',
        why: `${parked}; to discard its data and replace it, delete its PersistentVolumeClaim and its pod`,
      };
    case 'ImageTooOld':
      return { kind: 'Leave', why: parked };
    default:
      return isIsolated(view, instance)
        ? { kind: 'Await', why: isolationAdvice(instance) }
        : { kind: 'Leave', why: null };
  }
}

export function explainGracePeriod(view: ClusterView, instance: Instance, { cause, replacement }: Diagnosis): Kept {
  const node = findHomeNode(instance);
  const disk = instance.volume?.disk;
  if (cause === 'DiskStranded') return explainStranded(view, instance);
  if (cause === 'LocalDiskGone' && disk?.kind === 'InNode')
    return {
      kind: 'Await',
      why: `node ${disk.node}, which has the disk of ${instance.name}, is gone${describeTimer(view, instance)}`,
    };
  if (cause === 'NodeLost' && node !== null)
    return {
      kind: 'Await',
      why: `node ${node.name} of ${instance.name} is not ready; ${describeOutlook(view, instance, node)}`,
    };
  const why = whyUnresponsive({ ...instance, error: null });
  return { kind: 'Await', why: replacement === 'AfterTimeout' ? `${why}${describeTimer(view, instance)}` : why };
}

function describeTimer(view: ClusterView, instance: Instance): string {
  return view.spec.healing.mode === 'Disabled' ? '' : `; it has ${lostTimeoutMs(view, instance) / 1000} s to recover`;
}

function describeOutlook(view: ClusterView, instance: Instance, node: NodeView): string | null {
  const isDiskGone = instance.volume?.disk.kind === 'InNode' && (!node.exists || node.isOutOfService);
  return isDiskGone ? 'its local disk counts as lost once the pod is removed' : deadNodeBlocker(view, instance);
}

export function explainKeptVolume(view: ClusterView, instance: Instance, cause: Cause): Kept {
  if (instance.pod === null) return explainMissingPod(view, instance);
  const { node } = instance.pod;
  if (node === null) return cause === 'DiskStranded' ? explainStranded(view, instance) : explainUnscheduled(instance);
  const unavailable = describeUnavailability(view);
  switch (cause) {
    case 'NodeLost':
      return {
        kind: 'Leave',
        why: `${unavailable}, but may still be running on node ${node.name}: ${nodeFencingAdvice(node, instance.volume)}; ${describeOutlook(view, instance, node)}`,
      };
    case 'Terminating':
    case 'StopUnconfirmed':
      return { kind: 'Leave', why: `${unavailable}, and its pod is still terminating` };
    default:
      return instance.isOpening
        ? { kind: 'Leave', why: `${unavailable}, but it is running and still opening its data` }
        : { kind: 'Await', why: fileRestoreBlocker(view, instance) ?? explainWait(instance) };
  }
}

function explainMissingPod(view: ClusterView, { name, volume, warning }: Instance): Kept {
  const why = `${describeUnavailability(view)} because it has no pod (${warning?.message ?? eventsOfSet(name)})`;
  if (volume?.isLabelled !== false) return { kind: 'Leave', why };
  const label = `${labels.cluster}: ${view.cluster.metadata.name}`;
  return { kind: 'Leave', why: `${why}; restore the label ${label} on its PersistentVolumeClaim ${volume.name}` };
}

function explainStranded(view: ClusterView, instance: Instance): Kept {
  const node = findHomeNode(instance);
  if (node === null) return explainUnscheduled(instance);
  const why = `pod ${instance.name} cannot be scheduled, because its disk is local to node ${node.name}, which is not ready`;
  const advice = view.spec.healing.deadNodeAfterSeconds === undefined ? `; ${lostDiskAdvice(instance)}` : '';
  return { kind: 'Await', why: `${why}${advice}; ${deadNodeBlocker(view, instance)}` };
}

function explainUnscheduled(instance: Instance): Kept {
  const { name, pod, volume } = instance;
  const why = explainWait(instance);
  if (volume?.disk.kind !== 'InNode') return { kind: 'Await', why };
  const advice = pod?.unschedulable?.causes.includes('AntiAffinity')
    ? `; if another member has taken that node, delete PersistentVolumeClaim ${volume.name} and pod ${name}`
    : '';
  return { kind: 'Await', why: `${why}; its disk is local to node ${volume.disk.node}${advice}` };
}

function explainWait(instance: Instance): string {
  const why = whyUnresponsive(instance);
  return hasUnknownCause(instance) ? `${why}; ${lostDiskAdvice(instance)}` : why;
}
