/** Decides whether a pod may stop. The StatefulSet recreates it from its current template, if the volume still exists. */

import { isLeaving } from '../api/deletion.ts';
import { isStoppedForRecovery, phaseOf } from '../api/phase.ts';
import type { Action } from '../plan/actions.ts';
import { type ClusterView, healthyVotersExcept, type Instance, instancesOf, quorumOf } from '../view/cluster-view.ts';
import { hasCertificateError, isElectionStuck, presumeVoters } from '../view/connectivity.ts';
import { failedTemplateAdvice, findDirectFailure } from '../view/failed-template.ts';
import { awaitsNewTemplate } from '../view/held-template.ts';
import { endangeredData, holdsVoterData, lastCopyAdvice, losesDataWithPod } from '../view/last-copy.ts';
import { findProvenTemplate, needsTrials } from '../view/proven-template.ts';
import { unprotectedRestartBlocker } from '../view/refused-writes.ts';
import { isReceivingSnapshot } from '../view/snapshot-transfer.ts';

export function stopRefusal(view: ClusterView, instance: Instance): string | null {
  const blocker = dataBlocker(view, instance) ?? memberBlocker(view, instance);
  return blocker === null ? null : `${instance.name} is not restarted yet: ${blocker}`;
}

/** If the data disappears with the pod, the other voters must be able to replace the member. */
function dataBlocker(view: ClusterView, instance: Instance): string | null {
  if (!losesDataWithPod(instance) || !holdsVoterData(view, instance)) return null;
  return hasQuorumWithout(view, instance) ? null : lastCopyAdvice(view, [instance]);
}

function memberBlocker(view: ClusterView, instance: Instance): string | null {
  const { pod, status, member } = instance;
  const isListed = view.configuration === null ? view.status.hasFormed === true : member !== null;
  if (!isListed || pod?.node?.isOutOfService === true || status?.state === 'Parked') return null;
  if (isReceivingSnapshot(view, instance)) return 'it is receiving a snapshot; to abort the transfer, delete its pod';
  if (isElectionStuck(view, instance)) return crashBlocker(view);
  if (status !== null || pod?.isReady === true) return serviceBlocker(view, instance);
  return pod?.phase === 'Running' ? crashBlocker(view) : null;
}

/**
 * A member that has crashed or is cut off may return in its pod, but would not with a failed template. A template whose
 * member responds is exempt, because its pod may only lack the quorum that this restart restores.
 */
function crashBlocker(view: ClusterView): string | null {
  const failed = findDirectFailure(view);
  const responds = ({ pod, status }: Instance): boolean => status !== null && pod?.templateHash === failed?.hash;
  return failed === undefined || view.instances.some(responds) ? null : failedTemplateAdvice(view, failed);
}

function serviceBlocker(view: ClusterView, instance: Instance): string | null {
  const failed = findDirectFailure(view);
  if (failed !== undefined) return failedTemplateAdvice(view, failed);
  if (mayGetNewTemplate(view, instance) && !awaitsNewTemplate(view, instance))
    return 'its StatefulSet holds an unproven pod template';
  if (instance.status === null && canRestartUnreachable(view, instance)) return unprotectedRestartBlocker(view);
  if (instance.member === null) return 'no quorum confirms the membership';
  if (instance.member.role !== 'Voter') return null;
  const unprotected = unprotectedRestartBlocker(view);
  if (unprotected !== null || hasQuorumWithout(view, instance)) return unprotected;
  const [healthy, others] = [healthyVotersExcept(view, instance.name), view.voters.length - 1];
  if (others > 1) return `only ${healthy} of the other ${others} voters are healthy`;
  // With one or two voters, a restart always interrupts service. Allow it anyway, or they could never be upgraded.
  return healthy === others ? null : 'the other voter is not healthy';
}

function mayGetNewTemplate(view: ClusterView, { set }: Instance): boolean {
  if (!needsTrials(view, set)) return false;
  const live = view.sets[set];
  return live?.isObserved !== true || live.templateHash !== findProvenTemplate(view, set)?.hash;
}

/**
 * Whether the other voters can spare a ready member that the operator cannot reach. A bad client certificate hides all
 * members from the operator. A failed handshake then shows that a member is alive, and its readiness that it serves.
 */
function canRestartUnreachable(view: ClusterView, instance: Instance): boolean {
  const voters = presumeVoters(view);
  const others = voters.filter((voter) => voter !== instance);
  const serves = (voter: Instance): boolean =>
    voter.pod?.isReady === true && (voter.isHealthy || hasCertificateError(voter));
  const isRestarting = others.some(({ pod }) => pod?.deletionDueMs !== null);
  return !isRestarting && others.filter(serves).length >= Math.min(others.length, quorumOf(voters.length));
}

function hasQuorumWithout(view: ClusterView, { name }: Instance): boolean {
  return healthyVotersExcept(view, name) >= quorumOf(view.voters.length);
}

/** Only a deletion, a restore, a quorum recovery or hibernation, which the user requests, may take a member's ordinal away. */
export function scalingRefusal(
  view: ClusterView,
  { set, start, replicas }: Extract<Action, { kind: 'ScaleSet' }>,
): string | null {
  const { cluster, spec, status, configuration, sets } = view;
  if (isLeaving(cluster) || phaseOf(status) === 'Retiring' || isStoppedForRecovery(status)) return null;
  const live = sets[set]!;
  const stopped = instancesOf(view, set).filter(
    ({ ordinal }) =>
      ordinal >= live.start && ordinal < live.start + live.replicas && (ordinal < start || ordinal >= start + replicas),
  );
  if (spec.replicas === 0) {
    const danger = stopped.length === 0 ? null : endangeredData(view);
    return danger === null ? null : `the cluster does not hibernate yet: ${danger} (first raise spec.replicas)`;
  }
  const needed = stopped.find(({ member, pod }) =>
    configuration === null ? status.hasFormed === true && pod !== null : member !== null,
  );
  return needed === undefined ? null : `${needed.name} is not stopped: it may still be a member`;
}
