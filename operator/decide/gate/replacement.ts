/**
 * Decides whether a new volume can help a member. That is so in two cases:
 * - Its data is known to be gone.
 * - It has been free to run for longer than `notReadyAfterSeconds`, and is still unavailable.
 */
import type { ApiMember } from '../../../client/api/membership.ts';
import { labels } from '../../api/names.ts';
import { importState } from '../lifecycle/import-etcd.ts';
import { bootstrapRecordOf, type ClusterView, type Instance, isDirectoryDeleted } from '../view/cluster-view.ts';
import {
  certificateAdvice,
  hasCertificateError,
  isHeardByLeader,
  isIsolated,
  isolationAdvice,
} from '../view/connectivity.ts';
import { failedTemplateAdvice, findDirectFailure, isTemplateRuledOut } from '../view/failed-template.ts';
import { isKeptFromRunning, lostForMs, lostTimeoutMs } from '../view/lost-members.ts';
import { awaitsDisk, isDiskAtFault } from '../view/mount-failure.ts';
import {
  eventsOfSet,
  fileRestoreBlocker,
  hasUnknownCause,
  lostDiskAdvice,
  nodeFencingAdvice,
  whyUnresponsive,
} from '../view/pod-diagnosis.ts';
import { needsTrials, runsProvenTemplate } from '../view/proven-template.ts';

type Verdict =
  | { readonly kind: 'Replace'; readonly why: string }
  /** The member may return with its data once the cause is fixed. */
  | { readonly kind: 'Await'; readonly why: string }
  /** The member is left alone. `why` is null if there is nothing to report. */
  | { readonly kind: 'Leave'; readonly why: string | null };

export function assess(view: ClusterView, instance: Instance, member: ApiMember): Verdict {
  const { status, incarnation } = instance;
  // A member that missed the import from etcd has no incarnation, and can join only while the cluster still lists it.
  if (member.incarnation === '' && status === null && instance.volume !== null) {
    const advice = 'to replace it instead, delete its PersistentVolumeClaim and its pod';
    return { kind: 'Await', why: `${importState(instance)}; ${advice}` };
  }
  if (member.incarnation === '' && status !== null) return { kind: 'Replace', why: 'its volume has no data to import' };
  if (incarnation !== null && incarnation !== member.incarnation) {
    return {
      kind: 'Replace',
      why: `its data is lost: the volume holds incarnation ${incarnation}, not ${member.incarnation}`,
    };
  }
  if (status === null) return assessUnresponsive(view, instance, member);
  if (isDirectoryDeleted(instance)) return { kind: 'Replace', why: 'its data directory was deleted' };
  switch (status.reason) {
    case 'Damaged':
    case 'NotAMember':
    case 'Removed':
      return { kind: 'Replace', why: `it is parked as ${status.reason}` };
    case 'ForeignCluster':
      return {
        kind: 'Leave',
        why:
          `it is parked as ForeignCluster: ${status.message ?? ''}; to discard its data and replace it, delete its ` +
          'PersistentVolumeClaim and its pod',
      };
    case 'NewerFormat':
      return { kind: 'Leave', why: `it is parked as ${status.reason}: ${status.message ?? ''}` };
    case 'NoData':
      return hasMissedSnapshot(view, instance, member)
        ? { kind: 'Replace', why: 'it never restored the snapshot, and its pod no longer has it' }
        : { kind: 'Leave', why: null };
    default:
      // The member reports that it has its data, so a new volume would not help.
      return isIsolated(view, instance)
        ? { kind: 'Await', why: isolationAdvice(instance) }
        : { kind: 'Leave', why: null };
  }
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

function assessUnresponsive(view: ClusterView, instance: Instance, member: ApiMember): Verdict {
  if (hasCertificateError(instance)) return { kind: 'Await', why: certificateAdvice(instance) };
  if (isHeardByLeader(view, member)) return { kind: 'Leave', why: null };
  const { pod, volume } = instance;
  const lostMs = lostForMs(view, instance.name);
  const { notReadyAfterSeconds } = view.spec.healing;
  if (lostMs === null || lostMs < notReadyAfterSeconds * 1000) {
    const cause = whyUnresponsive({ ...instance, error: null });
    const mayRecover = pod === null || (pod.unschedulable === null && !isKeptFromRunning(view, instance));
    return { kind: 'Await', why: mayRecover ? `${cause}; it has ${notReadyAfterSeconds} s to recover` : cause };
  }
  // Omit the elapsed time: a changing plan would cause a status write in every reconciliation.
  const unavailable = `it has been unavailable for more than ${notReadyAfterSeconds} s`;
  if (volume?.phase === 'Lost') return { kind: 'Replace', why: `${unavailable}, and its volume is lost` };
  if (pod === null) {
    if (volume === null) return { kind: 'Replace', why: `${unavailable}, and its volume no longer exists` };
    const label = `restore the label ${labels.cluster}: ${view.cluster.metadata.name} on its PersistentVolumeClaim ${volume.name}`;
    const advice = volume.isLabelled ? '' : `; ${label}`;
    return {
      kind: 'Leave',
      why: `${unavailable} because it has no pod (${instance.warning?.message ?? eventsOfSet(instance.name)})${advice}`,
    };
  }
  if (pod.node === null) return assessUnscheduled(view, instance, unavailable);
  if (!pod.node.isReady) {
    return {
      kind: 'Leave',
      why: `${unavailable}, but may still be running on node ${pod.node.name}: ${nodeFencingAdvice(pod.node)}`,
    };
  }
  if (pod.deletionDueMs !== null) return { kind: 'Leave', why: `${unavailable}, and its pod is still terminating` };
  const restoring = fileRestoreBlocker(view, instance);
  if (restoring !== null) return { kind: 'Await', why: restoring };
  // The wait for a member that is opening its data also has a timeout, because a hung disk would keep it in that state
  // forever.
  if (instance.isOpening && lostMs < lostTimeoutMs(view, instance)) {
    return { kind: 'Leave', why: `${unavailable}, but it is running and still opening its data` };
  }
  // A pod that has not started has not read its volume. A late initial member, which fetches a snapshot, has no data.
  const isVolumeUntried = pod.phase === 'Pending' && pod.snapshot === null && !isDiskAtFault(view, instance);
  if (isVolumeUntried || isKeptFromRunning(view, instance)) return { kind: 'Await', why: explainWait(instance) };
  const doubt = templateDoubt(view, instance);
  if (doubt !== null) return { kind: 'Leave', why: `${unavailable}, but ${doubt}` };
  return { kind: 'Replace', why: `${unavailable}${pod.waitingReason === null ? '' : ` (${pod.waitingReason})`}` };
}

function explainWait(instance: Instance): string {
  const why = whyUnresponsive(instance);
  return hasUnknownCause(instance) ? `${why}; ${lostDiskAdvice(instance)}` : why;
}

/** Why a pod template, rather than the volume, may keep the member down; null if the templates are ruled out. */
function templateDoubt(view: ClusterView, instance: Instance): string | null {
  const { pod, set } = instance;
  if (isTemplateRuledOut(view, instance)) return null;
  if (needsTrials(view, set)) {
    const hasNoRepair = instance.isOpening || awaitsDisk(instance);
    return hasNoRepair && runsProvenTemplate(view, instance)
      ? null
      : 'it must fail with both the new and the proven pod template first';
  }
  const worksElsewhere = view.instances.some(
    (other) => other.isHealthy && other.set === set && other.pod?.templateHash === pod?.templateHash,
  );
  if (!worksElsewhere)
    return 'no other member is healthy with the same pod template yet: revert the spec or, if its disk has failed, delete its PersistentVolumeClaim and its pod';
  // A new volume comes with a new pod, which would not start.
  const failed = findDirectFailure(view);
  return failed === undefined ? null : failedTemplateAdvice(view, failed);
}

/**
 * Assesses a member whose pod cannot be scheduled. The member keeps its volume if the pod is waiting for capacity or
 * the disk can be attached to another node. It needs a new volume if the disk was local to a node that is gone. A
 * deleted node can register again with its disk intact, so the node must first be gone for `notReadyAfterSeconds`.
 */
function assessUnscheduled(view: ClusterView, instance: Instance, unavailable: string): Verdict {
  const { name, pod, volume } = instance;
  const why = explainWait(instance);
  if (volume?.disk.kind !== 'InNode') return { kind: 'Await', why };
  const { disk } = volume;
  if (!disk.isNodeGone) {
    const advice = pod?.unschedulable?.causes.includes('AntiAffinity')
      ? `; if another member has taken that node, delete PersistentVolumeClaim ${volume.name} and pod ${name}`
      : '';
    return { kind: 'Await', why: `${why}; its disk is local to node ${disk.node}${advice}` };
  }
  const { notReadyAfterSeconds } = view.spec.healing;
  const goneSince = view.status.members?.find((member) => member.name === name)?.diskLostSince;
  if (goneSince === undefined || view.nowMs - Date.parse(goneSince) < notReadyAfterSeconds * 1000) {
    return { kind: 'Leave', why: `${unavailable}, but node ${disk.node}, which has its disk, may still return` };
  }
  return { kind: 'Replace', why: `${unavailable}, and its disk was local to node ${disk.node}, which is gone` };
}
