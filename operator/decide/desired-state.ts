/**
 * Computes the inputs to the child objects: the initial StatefulSet sizes, the disruption budget, the role labels, the
 * leader, and who can connect.
 */

import { isLeaving } from '../api/deletion.ts';
import type { SetName } from '../api/names.ts';
import { isStoppedForRecovery, phaseOf } from '../api/phase.ts';
import type { DesiredState } from '../plan/decision.ts';
import {
  chooseDefaultAccess,
  listIsolatingSelectors,
  withholdsExternalService,
} from '../procedures/access/wanted-access.ts';
import { usableSize } from '../procedures/identity/foreign-volumes.ts';
import { assessExistingBackups, isRestoredWithoutClaims } from '../procedures/restore/existing-backups.ts';
import { chooseNext } from '../procedures/rollout/rolling-update.ts';
import {
  type ClusterView,
  endOfData,
  endOfMembers,
  hasQuorumAfterPromotion,
  pendingVoters,
  quorumOf,
  reportOfLeader,
  setNames,
} from '../view/cluster-view.ts';
import { hasCertificateError, presumeVoters } from '../view/connectivity.ts';
import { chooseTemplate } from '../view/held-template.ts';
import { placesInitialVoters } from '../view/initial-spread.ts';
import { endangeredData } from '../view/last-copy.ts';
import { borrowsTemplate, findProvenTemplate } from '../view/proven-template.ts';
import { computeRevision, readRollout } from '../view/rollout-state.ts';

export function desiredStateOf(view: ClusterView, mayApply: boolean): DesiredState {
  const { status, spec, observed, leader } = view;
  const isTesting = readRollout(view).history.testingSinceMs !== null && spec.replicas > 0;
  const checksBackups = assessExistingBackups(view).kind !== 'Bootstrap';
  return {
    image: status.image ?? spec.image ?? observed.operatorImage,
    templates: chooseTemplates(view),
    ...(isTesting && { revisionToTest: computeRevision(view), nodeToRequest: chooseNodeToRequest(view) }),
    placesInitialVoters: placesInitialVoters(view),
    setReplicas: { Voters: replicasOf(view, 'Voters'), Readers: replicasOf(view, 'Readers') },
    minAvailable: minAvailable(view),
    roleLabels: roleLabels(view),
    defaultAccess: chooseDefaultAccess(view),
    isolatingSelectors: listIsolatingSelectors(view),
    withholdsExternalService: withholdsExternalService(view),
    leaderPod: leader?.isHealthy === true ? leader.name : null,
    snapshotUrl: observed.restorer?.kind === 'Serving' ? observed.restorer.url : null,
    ...(checksBackups && { checksBackups }),
    ...(checksBackups && isRestoredWithoutClaims(view) && { writesOnlyJobs: true }),
    ...((checksBackups || phaseOf(status) === 'Retiring') && { withholdsSets: true }),
    // Child objects cannot be built until the image and size are recorded. They are also not written in a terminating
    // namespace: the API server rejects new objects there, so the reconciliation that removes the finalizer would fail
    // forever.
    mayApply:
      mayApply &&
      !observed.isNamespaceTerminating &&
      // Write nothing during deletion. A write may fail because of a rejected spec or a name conflict, and that failure
      // must not block the deletion.
      !isLeaving(view.cluster) &&
      status.image !== undefined &&
      status.target !== undefined,
  };
}

/** Without a raised request, the voter needs no new node, and the Job may use any that has capacity. */
function chooseNodeToRequest(view: ClusterView): DesiredState['nodeToRequest'] {
  if (!view.sets.Voters?.hasRaisedRequest) return undefined;
  const outdated = presumeVoters(view).filter(({ isOutdated }) => isOutdated);
  const disk = chooseNext(view, outdated)?.volume?.disk;
  // No new node can attach a local disk, and a Job that does not fit beside the voter tests nothing.
  return disk?.kind === 'OnNetwork' ? { diskAffinity: disk.affinity } : {};
}

function chooseTemplates(view: ClusterView): NonNullable<DesiredState['templates']> {
  const choices = setNames.flatMap((set) => {
    const proven = findProvenTemplate(view, set);
    const holdsProven = chooseTemplate(view, set) !== view.observed.templateHashes[set];
    return proven === null
      ? []
      : [[set, { proven, holdsProven, ...(borrowsTemplate(view, set) && { isBorrowed: true }) }] as const];
  });
  return Object.fromEntries(choices);
}

/**
 * The pods' role labels. The disruption budget selects pods by these labels, so a non-member pod must not keep one.
 * Labels stay unchanged if the configuration or the pod's data is unknown.
 */
function roleLabels(view: ClusterView): DesiredState['roleLabels'] {
  const { instances, configuration } = view;
  if (configuration === null) {
    // The budget must count a new pod that serves, or it would block the evictions that replace a bad certificate.
    const serving = presumeVoters(view).filter((voter) => voter.pod?.isReady === true && hasCertificateError(voter));
    return Object.fromEntries(serving.map(({ name }) => [name, 'voter'] as const));
  }
  const labelled = instances.flatMap(({ name, pod, member, isMember, incarnation }) => {
    if (pod === null || (member !== null && incarnation === null)) return [];
    const role = member === null || !isMember ? null : member.role;
    return [[name, role === null ? null : role === 'Voter' ? 'voter' : 'learner'] as const];
  });
  return Object.fromEntries(labelled);
}

/**
 * The initial size of a StatefulSet. If the previous StatefulSet was deleted while its pods kept running, the new one
 * must include all of those pods, or it would stop members.
 */
function replicasOf(view: ClusterView, set: SetName): number {
  const { status, spec } = view;
  const { hibernation } = status;
  if (isStoppedForRecovery(status)) return 0;
  const hasMembers = phaseOf(status) !== 'New';
  if (hasMembers && spec.replicas === 0) return 0;
  if (hibernation !== undefined) return set === 'Voters' ? hibernation.replicas : hibernation.readReplicas;
  const size = usableSize(view, set);
  return hasMembers ? Math.max(size, endOfMembers(view, set), endOfData(view, set)) : size;
}

/**
 * The number of pods that must stay available during a drain: a quorum of the voters, including the learners that are
 * about to be promoted. It is an absolute number, because a percentage would shrink while a member is being replaced and
 * let a drain break the quorum. Null for one or two voters, which tolerate no failure, unless a drain would lose data.
 */
function minAvailable(view: ClusterView): number | null {
  const { spec, voters, target, configuration, observed, status } = view;
  if (spec.disruption.mode === 'Disabled') return null;
  const forLastCopy = endangeredData(view) === null ? null : quorumOf(presumeVoters(view).length);
  // While the gate refuses a hibernation, the pods keep running, and a drain must not stop them either.
  if (spec.replicas === 0 || status.hibernation !== undefined) return forLastCopy;
  if (status.hasFormed !== true) return budget(Math.max(voters.length, target.Voters));
  if (configuration === null)
    return observed.pdb?.minAvailable ?? budget(presumeVoters(view).length || target.Voters) ?? forLastCopy;
  const size = voters.length + countPromotions(view);
  // Two voters keep their budget while the third is being replaced.
  return budget(size === 2 && target.Voters > 2 && observed.pdb !== null ? 3 : size) ?? forLastCopy;
}

/** A bad certificate can block the promotions. The budget must then allow the evictions that replace it. */
function countPromotions(view: ClusterView): number {
  const isBlocked = reportOfLeader(view.leader) === null || !hasQuorumAfterPromotion(view);
  if (isBlocked && presumeVoters(view).some(hasCertificateError)) return 0;
  return pendingVoters(view).filter(({ isWanted }) => isWanted).length;
}

function budget(voters: number): number | null {
  return voters <= 2 ? null : quorumOf(voters);
}
