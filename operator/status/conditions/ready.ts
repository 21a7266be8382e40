/** Ready: the cluster serves and matches its spec. `kubectl get` shows the reason in the column Status. */
import type { ApiMember } from '../../../client/api/membership.ts';
import { isHeldBack, isLeaving } from '../../api/deletion.ts';
import { clientService, defaultAccessPolicy, isOwnTrafficPolicy, parsePodName } from '../../api/names.ts';
import { reasonOf } from '../../api/plan-text.ts';
import { refusalWithAdvice } from '../../api/refused-write.ts';
import { listed, verb, wholeSentence } from '../../api/sentence.ts';
import { findPendingAuthentication } from '../../decide/lifecycle/authentication.ts';
import { endangeredData } from '../../decide/view/last-copy.ts';
import { mayReuseRevisions } from '../../decide/view/restored-volumes.ts';
import { isAttempting } from '../../decide/view/rollout-state.ts';
import type { Facts } from '../facts.ts';
import { available } from './available.ts';
import { clusterIdConsistent } from './cluster-id.ts';
import { dataConsistent } from './data-consistent.ts';
import { type Finder, type Finding, no, yes } from './finding.ts';
import { progressing } from './progressing.ts';
import { backupsExist, restoreFailed, restoringInPlace } from './restore.ts';
import { standbyNotReady } from './standby.ts';
import { storageReady } from './storage-ready.ts';
import { membersUpToDate, versionReasons } from './up-to-date.ts';

/** Reports the first of these findings that applies, the most important ones first. */
export const ready: Finder = (facts) =>
  deleting(facts) ??
  hibernating(facts) ??
  falseOf(clusterIdConsistent(facts)) ??
  unsupported(facts) ??
  restoringInPlace(facts) ??
  forming(facts) ??
  recovering(facts) ??
  unavailable(facts) ??
  falseOf(dataConsistent(facts)) ??
  standbyNotReady(facts) ??
  falseOf(progressing(facts)) ??
  replacing(facts) ??
  scaling(facts) ??
  outdated(facts) ??
  notReady(facts) ??
  revisionPending(facts) ??
  authenticationPending(facts) ??
  storageNotReady(facts) ??
  restrictionRefused(facts) ??
  yes(
    isHeldBack(facts.cluster) ? 'DeletionProtected' : 'Healthy',
    `${facts.voters.ready.length} of ${facts.voters.wanted} voters are ready, and the cluster matches its spec.`,
  );

function deleting({ cluster, decision }: Facts): Finding | null {
  return isLeaving(cluster) ? no('Deleting', `The RaftCluster is being deleted: ${decision.plan.reason}.`) : null;
}

function hibernating(facts: Facts): Finding | null {
  if (facts.cluster.spec.replicas > 0) return null;
  const pods = facts.observed.slots.filter(({ pod }) => pod !== null).map(({ name }) => name);
  if (endangeredData(facts.view) !== null) return no('Stopping', wholeSentence(facts.decision.plan.reason));
  if (pods.length > 0)
    return no('Stopping', `spec.replicas is 0: ${listed(pods)} ${verb(pods, 'is', 'are')} stopping.`);
  return falseOf(available(facts));
}

function unsupported(facts: Facts): Finding | null {
  const finding = membersUpToDate(facts);
  return finding.reason === 'UnsupportedVersion' ? finding : null;
}

function forming(facts: Facts): Finding | null {
  if (facts.previous.hasFormed === true) return null;
  const failed = backupsExist(facts) ?? restoreFailed(facts);
  if (failed !== null) return no(failed.reason, failed.message);
  return no('Forming', `The cluster is bootstrapping: ${reasonOf(facts.decision.plan)}.`);
}

function recovering({ recovery }: Facts): Finding | null {
  if (recovery === undefined) return null;
  return recovery.step === 'Offered'
    ? no('QuorumLost', 'Quorum is lost. See the Degraded condition.')
    : no('Recovering', 'The cluster is being recovered from a surviving member.');
}

function unavailable(facts: Facts): Finding | null {
  const finding = available(facts);
  return finding.status === 'True' ? null : finding;
}

function revisionPending({ view }: Facts): Finding | null {
  if (!mayReuseRevisions(view)) return null;
  const message =
    'The volumes were restored from copies, and the cluster reuses revisions until the operator has raised them.';
  return no('RaisingRevision', message);
}

function authenticationPending({ view }: Facts): Finding | null {
  const cause = findPendingAuthentication(view);
  return cause === null ? null : no('EnablingAuthentication', `${cause}, but authentication is not on yet.`);
}

/** A deployment must not succeed while the cluster is open to clients that its spec excludes. */
function restrictionRefused({ cluster: { metadata, spec }, observed }: Facts): Finding | null {
  const hasSourceRanges = (spec.services.client.loadBalancerSourceRanges ?? []).length > 0;
  const refused = observed.refused
    .filter(({ task }) => task === 'create' || task === 'change' || task === 'revert')
    .find(({ kind, name }) =>
      kind === 'Service'
        ? hasSourceRanges && name === clientService(metadata.name)
        : kind === 'NetworkPolicy' && !isOwnTrafficPolicy(metadata.name, name),
    );
  if (refused === undefined) return null;
  if (refused.name === defaultAccessPolicy(metadata.name)) {
    const advice = 'Allow the policy, or set spec.authentication.';
    return no(
      'RestrictionRefused',
      `Other namespaces may have anonymous access. ${advice} ${refusalWithAdvice(refused)}`,
    );
  }
  const field = refused.kind === 'Service' ? 'services.client.loadBalancerSourceRanges' : 'networkPolicy';
  return no('RestrictionRefused', `spec.${field} may not be in effect. ${refusalWithAdvice(refused)}`);
}

function replacing({ previous }: Facts): Finding | null {
  return previous.replacing === undefined
    ? null
    : no('Replacing', `${previous.replacing.name} is being replaced by a new member.`);
}

function scaling({ observed, cluster, voters }: Facts): Finding | null {
  const { replicas, readReplicas } = cluster.spec;
  if (voters.names.length < replicas)
    return no('ScalingOut', `${voters.names.length} of ${replicas} voters have joined.`);
  if (voters.names.length > replicas) {
    return no('ScalingIn', `Scaling down from ${voters.names.length} to ${replicas} voters.`);
  }
  const ofCluster = ({ name }: ApiMember): boolean => parsePodName(cluster.metadata.name, name) !== null;
  const learners =
    observed.configuration?.members.filter((member) => member.role === 'Learner' && ofCluster(member)).length ??
    readReplicas;
  if (learners < readReplicas) return no('ScalingOut', `${learners} of ${readReplicas} read replicas have joined.`);
  if (learners > readReplicas) {
    return no('ScalingIn', `Scaling down from ${learners} to ${readReplicas} learners.`);
  }
  const surplus = observed.slots
    .filter(({ set, ordinal, pod }) => pod !== null && ordinal >= (set === 'Voters' ? replicas : readReplicas))
    .map(({ name }) => name);
  return surplus.length === 0 ? null : no('ScalingIn', `${listed(surplus)} ${verb(surplus, 'is', 'are')} stopping.`);
}

function outdated(facts: Facts): Finding | null {
  const { reason, message } = membersUpToDate(facts);
  if (facts.outdated.length === 0 && !isAttempting(facts.rollout) && !versionReasons.includes(reason)) return null;
  return reason === 'Outdated' ? no('RollingOut', `${causeOf(facts)}${message}`) : no(reason, message);
}

function notReady(facts: Facts): Finding | null {
  const { members, wantedSlots } = facts;
  const unavailable = members.filter(({ name, ready }) => !ready && wantedSlots.some((slot) => slot.name === name));
  if (unavailable.length === 0) return null;
  return no(
    'MembersNotReady',
    `${causeOf(facts)}${listed(unavailable.map(({ name, reason }) => `${name} (${reason})`))} ${verb(unavailable, 'is', 'are')} not ready.`,
  );
}

/** What the operator is waiting for, as the first sentence of the condition's message. Empty if it is not waiting. */
function causeOf({ decision: { plan } }: Facts): string {
  return plan.action === 'Wait' ? `${wholeSentence(plan.reason)} ` : '';
}

/** A cluster on another StorageClass serves normally, and must not fail the deployments that wait for Ready. */
function storageNotReady(facts: Facts): Finding | null {
  const finding = storageReady(facts);
  return finding.reason === 'OtherStorageClass' ? null : falseOf(finding);
}

function falseOf(finding: Finding): Finding | null {
  return finding.status === 'False' ? finding : null;
}
