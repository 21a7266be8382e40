/** The reasons not to replace members now. Each says what to do. Pure. */

import { listed, verb } from '../../operator/api/sentence.ts';
import { findStateRefusal } from '../../operator/api/state.ts';
import {
  describeUndependable,
  isDependable,
  manualReplacementRefusal,
  mayBeHealthy,
} from '../../operator/gate/manual-replacement.ts';
import { admitReplacement } from '../../operator/procedures/healing/replacement-limit.ts';
import { isReplacing } from '../../operator/view/active-replacement.ts';
import { type ClusterView, type Instance, instancesOf, isForeign } from '../../operator/view/cluster-view.ts';
import { findDirectFailure } from '../../operator/view/failed-template.ts';
import { conditionOf } from '../status/cluster-lines.ts';
import { listOutdatedTemplates, missingSetRefusal, recreationRefusal } from './claim-templates.ts';
import { missingVolumeRefusal, predictClaims, sizeRefusal } from './new-claims.ts';
import type { Situation } from './situation.ts';
import { isUnfinished } from './targets.ts';

const FEWEST_VOTERS = 3;
const NODE_POOL_STEPS =
  'to move members with local disks to other nodes, revert the node selector and wait for Ready, set ' +
  'spec.updateStrategy.type to Manual, change the selector again, and replace the members';

/** @param targets the members that remain to be replaced, starting with the next one */
export function listRefusals(situation: Situation, targets: readonly Instance[]): readonly string[] {
  const { view, operator } = situation;
  const { spec } = view;
  if (targets.length > 0 && spec.replicas < FEWEST_VOTERS) {
    return [
      `the cluster has ${spec.replicas} ${spec.replicas === 1 ? 'voter' : 'voters'}, and would lose its quorum or ` +
        `its data: set spec.replicas to ${FEWEST_VOTERS}, and wait until it is Ready`,
    ];
  }
  const claims = predictClaims(situation, targets);
  const refusals = [
    operator.kind === 'Absent' ? `no operator is running (${operator.why}): start the operator` : null,
    spec.paused ? 'the cluster is paused: set spec.paused to false' : null,
    spec.healing.mode === 'Disabled'
      ? 'healing is disabled, so the operator would add no successor: set spec.healing.mode to Enabled'
      : null,
    operationRefusal(situation, targets) ?? missingSetRefusal(situation),
    listOutdatedTemplates(situation).length > 0 ? recreationRefusal(view) : null,
    ...claims.map((claim) => sizeRefusal(situation, claim)),
    ...targets.map((target) => limitRefusal(view, target)),
    safetyRefusal(view, targets),
  ].filter((refusal) => refusal !== null);
  const missingVolume = claims[0] && missingVolumeRefusal(situation, claims[0], refusals.length === 0);
  return [...new Set(missingVolume ? [missingVolume, ...refusals] : refusals)];
}

function operationRefusal(situation: Situation, targets: readonly Instance[]): string | null {
  const { view } = situation;
  const { cluster, status } = view;
  // This includes a deletion that is held back.
  if (cluster.metadata.deletionTimestamp !== undefined)
    return 'the RaftCluster is being deleted: create it again before you replace members';
  if (status.observedGeneration !== cluster.metadata.generation)
    return 'the operator has not observed the latest spec yet: wait a moment, or check that the operator runs';
  const failed = findDirectFailure(view) ?? (isRollingOut(view) ? status.failedTemplate : undefined);
  if (failed !== undefined) {
    const refusal = `the pod template has failed (${failed.message}): revert or fix the spec`;
    return failed.reason === 'Unschedulable' ? `${refusal}; ${NODE_POOL_STEPS}` : refusal;
  }
  const excluded = findStateRefusal('ManualReplacement', cluster);
  if (excluded !== null) return excluded;
  const operation = findOperation(situation, targets);
  return operation === null ? joinRefusal(view, targets) : `${operation}: wait until it has finished`;
}

/** Recreating a StatefulSet stops no member, and may be what a joining voter needs. */
function joinRefusal(view: ClusterView, targets: readonly Instance[]): string | null {
  if (view.configuration === null || targets.length === 0) return null;
  const joining = instancesOf(view, 'Voters').filter(
    (one) => one.isWanted && one.member?.role !== 'Voter' && !targets.includes(one),
  );
  if (joining.length === 0) return null;
  const names = joining.map(({ name }) => name);
  const refusal =
    `the operator is adding ${listed(names)} as ${verb(names, 'a voter', 'voters')}: wait until it has finished; ` +
    'if it cannot, fix the cause in status.plan';
  if (joining.some((one) => mayHoldOnlyCopy(view, one))) return refusal;
  return `${refusal}, and run "replace ${view.cluster.metadata.name} ${names.join(' ')}"`;
}

/** Whether the volume has the data of another cluster or application. */
function mayHoldOnlyCopy({ status }: ClusterView, { volume, reported }: Instance): boolean {
  const clusterId = volume?.clusterId ?? status.clusterID;
  return isForeign(volume) || reported?.reason === 'ForeignCluster' || clusterId !== status.clusterID;
}

function findOperation(situation: Situation, targets: readonly Instance[]): string | null {
  const { view } = situation;
  const { spec, status, target, instances } = view;
  const replaced = isReplacing(view) ? status.replacing : undefined;
  // The member whose old claim is already gone is the one that this command is finishing.
  const isOwn = (one: Instance): boolean =>
    one.name === replaced?.name && (one.volume?.incarnation !== replaced.incarnation || isUnfinished(situation, one));
  if (replaced !== undefined && !targets.some(isOwn)) return `the operator is replacing ${replaced.name}`;
  const isResized = target.Voters !== spec.replicas || target.Readers !== spec.readReplicas;
  if (isResized || instances.some(({ isWanted, member }) => !isWanted && member !== null))
    return 'the operator is scaling the cluster';
  return isRollingOut(view) ? 'a rollout is in progress' : null;
}

/** A rollout that waits for the user, for a window, or for an unhealthy member restarts no pod meanwhile. */
function isRollingOut({ cluster, spec, status, instances }: ClusterView): boolean {
  if (status.rollout?.trial !== undefined) return true;
  if (spec.updateStrategy.type === 'Manual') return false;
  if (conditionOf(cluster, 'MembersUpToDate')?.reason === 'WaitsForWindow') return false;
  const wanted = instances.filter(({ isWanted }) => isWanted);
  return wanted.some(({ isOutdated }) => isOutdated) && wanted.every(mayBeHealthy);
}

/** Whether the operator may leave the cluster one member short, once the member has an empty volume. */
function limitRefusal(view: ClusterView, target: Instance): string | null {
  if (target.member === null || target.volume?.isBlank === true) return null;
  const admission = admitReplacement(view, { ...target, incarnation: 'new' });
  return admission.kind === 'Limited'
    ? `the operator may not replace ${target.name} yet (${admission.why}): wait, or raise that limit`
    : null;
}

/** Checks the next member, and predicts the check of the later ones, so that a run does not stop halfway. */
function safetyRefusal(view: ClusterView, targets: readonly Instance[]): string | null {
  const [next] = targets;
  if (next === undefined) return null;
  const refusal = manualReplacementRefusal(view, next);
  if (refusal !== null) return refusal;
  const unfit = view.voters
    .map(({ name }) => name)
    .filter((name) => !isDependable(view, name) && !targets.some((target) => target.name === name));
  return unfit.length > 0 && targets.some(mayBeHealthy) ? describeUndependable(view, unfit) : null;
}
