/**
 * Decides the next step of a confirmed plan. It depends only on the plan and one observation, so every write follows a
 * fresh check, and a write with an unknown outcome needs no special case. Pure.
 */
import { setName } from '../../operator/api/names.ts';
import { reasonOf } from '../../operator/api/plan-text.ts';
import { isDependable } from '../../operator/gate/manual-replacement.ts';
import { transferLeadership } from '../../operator/procedures/membership/transfer-leadership.ts';
import { hasOtherClass } from '../../operator/procedures/volumes/storage-class.ts';
import { type ClusterView, type Instance, instanceNamed, ref } from '../../operator/view/cluster-view.ts';
import { isServing } from '../../operator/view/proven-template.ts';
import { isReceivingSnapshot } from '../../operator/view/snapshot-transfer.ts';
import { describeClass, missingSetRefusal, recreationRefusal } from './claim-templates.ts';
import type { Plan, Target } from './plan.ts';
import { listRefusals } from './refusals.ts';
import type { Situation } from './situation.ts';
import { describeSuccessor, type SuccessorState } from './successor.ts';
import { findVoterWithoutVolume, inOrder } from './targets.ts';

export type ObjectRef = ReturnType<typeof ref>;

export type Write =
  | { readonly kind: 'OrphanSet'; readonly set: ObjectRef }
  | { readonly kind: 'TransferLeader'; readonly from: string; readonly to: string; readonly toId: number }
  /** `pod` is evicted next. The claim stays unless a dry run of that eviction succeeds. */
  | { readonly kind: 'DeleteClaim'; readonly member: string; readonly claim: ObjectRef; readonly pod: ObjectRef | null }
  | { readonly kind: 'EvictPod'; readonly member: string; readonly pod: ObjectRef };

export type Step =
  | Write
  /** The command may not write now. */
  | { readonly kind: 'Wait'; readonly why: string }
  /** The old pod has been stopped, and the operator does the rest. */
  | ({
      readonly kind: 'AwaitSuccessor';
      readonly member: string;
      readonly isReceivingSnapshot: boolean;
    } & SuccessorState)
  | { readonly kind: 'Replaced'; readonly member: string; readonly memberId: number }
  | { readonly kind: 'Stop'; readonly why: string }
  | { readonly kind: 'Done' };

export type Progress = {
  /** The members without a healthy successor. */
  readonly remaining: readonly Target[];
  /** The member whose claim or pod this run has tried to delete. No other is touched until it has a healthy successor. */
  readonly current: string | null;
};

export function nextStep(situation: Situation, plan: Plan, { remaining, current }: Progress): Step {
  const { view } = situation;
  if (view.spec.storage.storageClassName !== plan.className)
    return { kind: 'Stop', why: 'spec.storage.storageClassName has changed' };
  const gone = remaining.find(({ name }) => instanceNamed(view, name)?.isWanted !== true);
  if (gone !== undefined) return { kind: 'Stop', why: `${gone.name} is no longer part of the cluster` };
  const instances = remaining.map(({ name }) => instanceNamed(view, name)!);
  const isCurrent = ({ name }: Instance): number => Number(name === current);
  const ordered = inOrder(situation, instances).toSorted((a, b) => isCurrent(b) - isCurrent(a));
  const setStep = current === null ? prepareSets(situation, plan, ordered) : null;
  if (setStep !== null) return setStep;
  const [instance] = ordered;
  if (instance === undefined) return plan.targets.length === 0 ? awaitVolumes(situation) : { kind: 'Done' };
  const { claimUid } = remaining.find(({ name }) => name === instance.name)!;
  const write = findWrite(instance, claimUid);
  if (write === null) return followSuccessor(situation, instance, claimUid);
  const [refusal] = listRefusals(situation, ordered);
  if (refusal !== undefined) return { kind: 'Wait', why: refusal };
  return instance === view.leader && instance.status !== null ? handOver(view, instance) : write;
}

/** Null once the StatefulSets create the claims that the plan has promised. */
function prepareSets(situation: Situation, plan: Plan, targets: readonly Instance[]): Step | null {
  const { view, templates } = situation;
  const missing = missingSetRefusal(situation);
  if (missing !== null) return { kind: 'Wait', why: missing };
  const planned = templates.find(({ setUid }) => plan.setUids.includes(setUid));
  const template = planned ?? templates.find(({ className }) => className !== plan.className);
  if (template === undefined) return null;
  const name = setName(view.cluster.metadata.name, template.set);
  if (planned === undefined)
    return { kind: 'Stop', why: `the new StatefulSet ${name} has ${describeClass(template.className ?? null)}` };
  const refusal = recreationRefusal(view) ?? listRefusals(situation, targets)[0];
  if (refusal !== undefined) return { kind: 'Wait', why: refusal };
  return { kind: 'OrphanSet', set: ref({ ...view.sets[template.set]!, name }) };
}

/** The write that the old claim or its pod still needs; null if there is none. */
function findWrite({ name: member, volume, pod }: Instance, claimUid: string | null): Write | null {
  if (volume !== null && volume.uid !== claimUid) return null;
  const runningPod = pod?.deletionDueMs === null ? ref(pod) : null;
  if (volume?.isTerminating === false) return { kind: 'DeleteClaim', member, claim: ref(volume), pod: runningPod };
  return runningPod === null ? null : { kind: 'EvictPod', member, pod: runningPod };
}

function handOver(view: ClusterView, leader: Instance): Step {
  const outcome = transferLeadership(view, leader, 'it is being replaced');
  if (outcome.kind !== 'Action' || outcome.action.kind !== 'TransferLeader')
    return { kind: 'Wait', why: `no voter can take over leadership from ${leader.name}` };
  return { kind: 'TransferLeader', from: leader.name, to: outcome.action.toName, toId: outcome.action.to };
}

function followSuccessor(situation: Situation, instance: Instance, claimUid: string | null): Step {
  const { view } = situation;
  const { name, volume, member, set } = instance;
  const newClaim = volume === null || volume.uid === claimUid ? null : volume;
  if (newClaim !== null && hasOtherClass(view, newClaim))
    return { kind: 'Stop', why: `the new claim of ${name} has ${describeClass(newClaim.storageClass?.name ?? '')}` };
  const hasJoined = newClaim !== null && isServing(instance) && (set === 'Readers' || isDependable(view, name));
  if (hasJoined && member !== null) return { kind: 'Replaced', member: name, memberId: member.id };
  return awaitSuccessor(situation, instance, claimUid);
}

/** A run that replaces no member may be a rollback, which has not succeeded while a voter has no volume. */
function awaitVolumes(situation: Situation): Step {
  const voter = findVoterWithoutVolume(situation.view);
  return voter === undefined ? { kind: 'Done' } : awaitSuccessor(situation, voter, null);
}

function awaitSuccessor(situation: Situation, instance: Instance, claimUid: string | null): Step {
  return {
    kind: 'AwaitSuccessor',
    member: instance.name,
    isReceivingSnapshot: isReceivingSnapshot(situation.view, instance),
    ...describeSuccessor(situation, instance, claimUid),
  };
}

export function describeOperatorPlan({ status: { plan } }: ClusterView): string {
  return plan === undefined ? 'none' : reasonOf(plan);
}
