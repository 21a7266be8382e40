/**
 * Starts the replacement of one lost member. A member is replaced in two cases:
 * - Its data is known to be gone.
 * - It has been unavailable for longer than `notReadyAfterSeconds`, and only a new volume can help.
 *
 * This rule only records the replacement; `continueReplacement` performs it.
 */

import type { ApiMember } from '../../../client/types.ts';
import { labels } from '../../api/names.ts';
import { importState } from '../lifecycle/import-etcd.ts';
import { firstOf, note, type Outcome, type Rule, record, skip } from '../rule.ts';
import {
  bootstrapRecordOf,
  type ClusterView,
  type ConfiguredView,
  type Instance,
  isoTime,
  removalBlocker,
  reportOfLeader,
} from '../view/cluster-view.ts';
import { lostForMs, lostTimeoutMs } from '../view/lost-members.ts';
import { eventsOfSet, lacksObject, whyUnresponsive } from '../view/pod-diagnosis.ts';
import { fileRestoreBlocker } from './restored-objects.ts';
import { nodeFencingAdvice } from './stuck-pods.ts';

const HOUR_MS = 3_600_000;
/** The maximum interval between terminations in a crash loop. The kubelet backs off for up to five minutes. */
const OOM_LOOP_MS = 600_000;

export const heal: Rule<ConfiguredView> = (view) => {
  if (view.status.replacing !== undefined) return skip;
  return firstOf(
    view.instances.map((instance) => {
      const { member } = instance;
      if (member === null || !instance.isWanted || instance.isHealthy) return skip;
      return healOne(view, instance, member);
    }),
  );
};

function healOne(view: ClusterView, instance: Instance, member: ApiMember): Outcome {
  const verdict = assess(view, instance, member);
  if (verdict.kind === 'Await') return note(verdict.why);
  if (verdict.kind === 'Leave')
    return verdict.why === null ? skip : note(`${instance.name} is not replaced: ${verdict.why}`);
  if (view.spec.healing.mode === 'Disabled') {
    return note(`${instance.name} is not replaced: ${verdict.why}, and spec.healing.mode is Disabled`, null);
  }
  const blocker = removalBlocker(view, member);
  if (blocker !== null) return note(`${instance.name} is not replaced: ${blocker}`);
  const recent = (view.status.replacements ?? []).filter(({ at }) => Date.parse(at) > view.nowMs - HOUR_MS);
  const allowed = view.spec.healing.maxReplacementsPerHour;
  if (recent.length >= allowed) {
    return note(
      `${instance.name} is not replaced yet: ${recent.length} replacements in the last hour, and ` +
        `spec.healing.maxReplacementsPerHour is ${allowed}`,
    );
  }
  const at = isoTime(view.nowMs);
  const message = `Replacing ${instance.name}, member ${member.id}: ${verdict.why}`;
  const status = {
    replacing: { name: instance.name, memberID: String(member.id), incarnation: member.incarnation, since: at },
    replacements: [...recent, { name: instance.name, at }],
  };
  return record(status, 'Warning', 'ReplacingMember', message, instance.name);
}

type Verdict =
  | { readonly kind: 'Replace'; readonly why: string }
  /** The member may return with its data once the cause is fixed. */
  | { readonly kind: 'Await'; readonly why: string }
  /** The member is left alone. `why` is null if there is nothing to report. */
  | { readonly kind: 'Leave'; readonly why: string | null };

function assess(view: ClusterView, instance: Instance, member: ApiMember): Verdict {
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
      return { kind: 'Leave', why: null };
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
  if (isHeardByLeader(view, member)) return { kind: 'Leave', why: null };
  const { pod, volume } = instance;
  const lostMs = lostForMs(view, instance.name);
  const { notReadyAfterSeconds } = view.spec.healing;
  if (lostMs === null || lostMs < notReadyAfterSeconds * 1000) {
    const cause = whyUnresponsive({ ...instance, error: null });
    const mayRecover = pod === null || (pod.unschedulable === null && !isImageError(pod.waitingReason));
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
      why: `${unavailable} because it has no pod (${instance.warning ?? eventsOfSet(instance.name)})${advice}`,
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
  // A new volume does not give the member more memory.
  if (pod.oomKilledMs !== undefined && view.nowMs - pod.oomKilledMs < OOM_LOOP_MS)
    return { kind: 'Await', why: whyUnresponsive(instance) };
  if (isImageError(pod.waitingReason) || lacksObject(instance))
    return { kind: 'Await', why: whyUnresponsive(instance) };
  const worksElsewhere = view.instances.some(
    (other) => other.isHealthy && other.set === instance.set && other.pod?.templateHash === pod.templateHash,
  );
  if (!worksElsewhere)
    return { kind: 'Leave', why: `${unavailable}, but no other member is healthy with the same pod template yet` };
  return { kind: 'Replace', why: `${unavailable}${pod.waitingReason === null ? '' : ` (${pod.waitingReason})`}` };
}

/**
 * Assesses a member whose pod cannot be scheduled. The member keeps its volume if the pod is waiting for capacity or
 * the disk can be attached to another node. It needs a new volume if the disk was local to a node that is gone. A
 * deleted node can register again with its disk intact, so the node must first be gone for `notReadyAfterSeconds`.
 */
function assessUnscheduled(view: ClusterView, instance: Instance, unavailable: string): Verdict {
  const { name, volume } = instance;
  const why = whyUnresponsive(instance);
  if (volume === null || volume.disk.kind === 'OnNetwork') return { kind: 'Await', why };
  const { disk } = volume;
  if (disk.kind === 'NotKnown') {
    return {
      kind: 'Await',
      why: `${why}; if its disk is lost, delete its PersistentVolumeClaim ${volume.name} and its pod`,
    };
  }
  if (!disk.isNodeGone) return { kind: 'Await', why: `${why}; its disk is local to node ${disk.node}` };
  const { notReadyAfterSeconds } = view.spec.healing;
  const goneSince = view.status.members?.find((member) => member.name === name)?.diskLostSince;
  if (goneSince === undefined || view.nowMs - Date.parse(goneSince) < notReadyAfterSeconds * 1000) {
    return { kind: 'Leave', why: `${unavailable}, but node ${disk.node}, which has its disk, may still return` };
  }
  return { kind: 'Replace', why: `${unavailable}, and its disk was local to node ${disk.node}, which is gone` };
}

/** Whether the container is waiting for a reason that a new volume would not fix, such as an image pull error. */
function isImageError(waitingReason: string | null): boolean {
  return waitingReason !== null && waitingReason !== 'CrashLoopBackOff';
}

/**
 * Whether the leader is in contact with a member that the operator cannot reach. If so, the member is participating.
 */
function isHeardByLeader({ leader }: ClusterView, { id }: ApiMember): boolean {
  const contactMs = reportOfLeader(leader)?.peers?.find((peer) => peer.id === id)?.last_contact_ms ?? null;
  return contactMs !== null && contactMs < 10_000;
}
