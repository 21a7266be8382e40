/**
 * Handles a cluster whose Raft configuration cannot be read linearizably. The operator must not change the membership
 * in this state. After a prolonged quorum loss, it offers a recovery. Recovery discards writes that only the lost
 * members had, so it always requires the user's acknowledgment.
 */

import type { ApiMember } from '../../../client/api/membership.ts';
import type { ApiStatus } from '../../../client/api/status.ts';
import { tlsSecret } from '../../api/names.ts';
import { verb } from '../../api/sentence.ts';
import type { RaftClusterStatus } from '../../api/types.ts';
import type { Cause } from '../../view/causes.ts';
import {
  type ClusterView,
  type ConfiguredView,
  type Instance,
  instanceNamed,
  isoTime,
  quorumOf,
} from '../../view/cluster-view.ts';
import {
  certificateAdvice,
  describeUnreachable,
  hasCertificateError,
  isElectionStuck,
  listUnreachableVoters,
  unreachableAdvice,
} from '../../view/connectivity.ts';
import { diagnose } from '../../view/diagnosis.ts';
import { digest } from '../../view/digest.ts';
import { isTemplateRuledOut } from '../../view/failed-template.ts';
import { holdsVoterData } from '../../view/last-copy.ts';
import { isOnLostNode, lostForMs, lostTimeoutMs } from '../../view/lost-members.ts';
import {
  fileRestoreBlocker,
  hasUnknownCause,
  lostDiskAdvice,
  nodeFencingAdvice,
  problemsOf,
  whyUnresponsive,
} from '../../view/pod-diagnosis.ts';
import { movedClusterAdvice, movedClusterReason, originalLocation } from '../identity/moved-cluster.ts';
import { type Outcome, type Rule, record, SOON_MS, skip, wait } from '../rule.ts';
import { startMembersWithData } from './start-members-with-data.ts';

export const quorumBack: Rule<ConfiguredView> = ({ status, cluster }) => {
  if (status.quorumRecovery?.step !== 'Offered') return skip;
  const message = 'Quorum is restored';
  return record({ quorumRecovery: undefined }, 'Normal', 'QuorumBack', message, cluster.metadata.name);
};

export const quorumLoss: Rule = (view) => {
  const { spec, observed, status } = view;
  // Start all pods before declaring any member lost: the StatefulSet may have been scaled down externally, and a
  // stopped pod cannot respond.
  const starting = mayStartAll(view) ? startMembersWithData(view) : null;
  if (starting !== null) return starting;
  const unreachable = listUnreachableVoters(view);
  if (unreachable.length > 0) return awaitContact(view, unreachable);
  const reason = `a linearizable read failed: ${observed.configurationError ?? 'no member responds'}`;
  const { voters, halves } = knownVoters(view);
  const lost = voters.filter((voter) => !isAlive(view, voter));
  if (
    voters.length === 0 &&
    view.instances.length > 0 &&
    view.instances.every((instance) => reportsNoUsableData(view, instance) || isVacant(instance))
  ) {
    return wait('quorum is lost', [
      'no member has data to recover from, and the previous voters are unknown: restore a backup',
    ]);
  }
  const home = originalLocation(view);
  if (home !== null) return wait(movedClusterReason, [movedClusterAdvice(home)]);
  if (hasQuorumWithout(halves, lost)) return wait(reason, peerAdvice(view), { requeueAfterMs: SOON_MS });

  const names = lost.map(({ name }) => name).sort();
  const opening = names.filter((name) => instanceNamed(view, name)?.isOpening === true);
  const blockers = [
    `${lost.length} of ${voters.length} voters are unavailable: ${names.join(', ')}`,
    ...opening.map((name) => `${name} is running and still opening its data`),
    ...problemsOf(view, names),
    ...view.instances.flatMap(({ name, pod }) =>
      names.includes(name) && pod?.node?.isReady === false
        ? [`${name} is on a node that is not ready: ${nodeFencingAdvice(pod.node)}`]
        : [],
    ),
    ...names.flatMap((name) => whyDataReturns(view, name) ?? damageOf(view, name) ?? []),
  ];

  const unrecoverable = lost.filter((voter) => isGone(view, voter) || whyDataReturns(view, voter.name) === null);
  if (status.quorumRecovery?.step === 'Offered' && hasQuorumWithout(halves, unrecoverable))
    return withdrawOffer(view, 'the lost members can return with their data');
  if (
    hasQuorumWithout(
      halves,
      unrecoverable.filter((voter) => isGone(view, voter) || isLongUnavailable(view, voter)),
    )
  )
    return wait(reason, blockers);

  const survivors = survivorsOf(view, voters);
  if (survivors.length === 0) {
    return wait('quorum is lost', [
      ...blockers,
      'no member with data responds: bring one back, or restore a backup with kubectl quorate restore',
    ]);
  }
  if (spec.quorumRecovery.mode === 'Never') {
    if (status.quorumRecovery?.step === 'Offered') return withdrawOffer(view, 'spec.quorumRecovery.mode is Never');
    return wait('quorum is lost', [...blockers, 'spec.quorumRecovery.mode is Never']);
  }
  const offered = status.quorumRecovery;
  const isOffered = offered?.step === 'Offered' && sameNames(offered.lost, names);
  if (!isOffered) return offer(view, names, survivors);
  if (spec.quorumRecovery.acknowledge === offered.nonce) return consent(view, offered, survivors);
  return wait('quorum is lost', [
    ...blockers,
    `to recover from ${offered.survivors[0]} and lose the writes that only the other members had, set ` +
      `spec.quorumRecovery.acknowledge to ${offered.nonce}`,
  ]);
};

function awaitContact(view: ClusterView, unreachable: readonly Instance[]): Outcome {
  const reason = describeUnreachable(unreachable);
  if (view.status.quorumRecovery?.step === 'Offered') return withdrawOffer(view, reason);
  const unready = view.instances.filter(({ pod }) => pod?.isReady !== true).map(({ name }) => name);
  return wait(reason, [
    ...unreachableAdvice(unreachable),
    ...view.instances.filter(hasCertificateError).map(certificateAdvice),
    ...problemsOf(view, unready),
  ]);
}

function peerAdvice(view: ClusterView): readonly string[] {
  if (!view.instances.some((instance) => isElectionStuck(view, instance))) return [];
  const { mode, secretName = tlsSecret(view.cluster.metadata.name, 'peer') } = view.spec.tls.peer;
  const certificate =
    mode === 'Disabled' ? '' : `an expired or untrusted peer certificate (Secret ${secretName}), and for `;
  return [`enough voters run, but they elect no leader: check their logs for ${certificate}network errors`];
}

/** Clears the offer. Otherwise the conditions would keep asking the user to acknowledge it. */
function withdrawOffer({ cluster }: ClusterView, why: string): Outcome {
  const message = `Quorum recovery is no longer offered: ${why}`;
  return record({ quorumRecovery: undefined }, 'Normal', 'OfferWithdrawn', message, cluster.metadata.name);
}

/**
 * Whether all members may be started. Starting them is unsafe if the status was lost during a quorum recovery: the
 * member that the cluster recovers from may already run under a new cluster ID, and the others must then stay stopped.
 */
function mayStartAll({ spec, status }: ClusterView): boolean {
  if (status.quorumRecovery !== undefined) return true;
  const knowsVoters = status.members?.some(({ role }) => role === 'Leader' || role === 'Follower') === true;
  return knowsVoters && spec.quorumRecovery.acknowledge === undefined;
}

/** Why an unavailable member will return with its data, so that neither a recovery nor a restore is needed; or null. */
function whyDataReturns(view: ClusterView, name: string): string | null {
  const instance = instanceNamed(view, name);
  if (instance === null) return null;
  const { cause, recovery } = diagnose(view, instance);
  if (hasCertificateError(instance)) return certificateAdvice(instance);
  if (cause === 'ImageTooOld')
    return `the data of ${name} is intact, but its image is too old for it: upgrade the operator, or set spec.image to a newer image`;
  const restoring = isOnLostNode(instance) ? null : fileRestoreBlocker(view, instance);
  if (restoring !== null || !keepsVoterData(view, instance)) return restoring;
  const mayReturn = recovery === 'Never' || (recovery === 'UnlessTemplate' && isTemplateSuspect(view, instance));
  return mayReturn ? brokenPodAdvice(instance, cause) : null;
}

function brokenPodAdvice(instance: Instance, cause: Cause): string {
  const { name, pod } = instance;
  if (cause === 'Terminating')
    return `pod ${name} is still terminating (check its finalizers): ${lostDiskAdvice(instance)}`;
  if (!hasUnknownCause(instance))
    return `the data of ${name} is intact: fix the cause, or revert the last change of the spec`;
  const state = pod === null ? whyUnresponsive(instance) : `${name} may return with its data`;
  return `${state}: ${lostDiskAdvice(instance)}`;
}

/** Whether an unresponsive voter still has its claim. By deleting the claim, the user gives the member up. */
function keepsVoterData(view: ClusterView, instance: Instance): boolean {
  return instance.status === null && holdsVoterData(view, instance) && instance.volume?.isTerminating === false;
}

function isTemplateSuspect(view: ClusterView, instance: Instance): boolean {
  const responding = view.instances.filter((other) => other.set === instance.set && hasData(other.status));
  return (
    !isTemplateRuledOut(view, instance) &&
    responding.length > 0 &&
    responding.every((other) => other.pod?.templateHash !== instance.pod?.templateHash)
  );
}

function damageOf(view: ClusterView, name: string): string | null {
  return instanceNamed(view, name)?.status?.reason === 'Damaged'
    ? `${name} is damaged, and keeps its volume because there is no quorum to copy from (runbook QuorateMemberDamaged)`
    : null;
}

type Voter = { readonly name: string; readonly incarnation: string };

type KnownVoters = {
  readonly voters: readonly Voter[];
  /** The sets that each need a quorum: the old and new voters during joint consensus, otherwise all voters. */
  readonly halves: readonly (readonly Voter[])[];
};

/** The voters as last known by the responding members, or else from the status or the bootstrap record. */
function knownVoters({ instances, status }: ClusterView): KnownVoters {
  let newest: ApiStatus | null = null;
  for (const { status: reported } of instances) {
    if (reported?.members === undefined || reported.cluster_id !== status.clusterID) continue;
    if (newest === null || (reported.config_index ?? 0) > (newest.config_index ?? 0)) newest = reported;
  }
  if (newest?.members !== undefined) return votersOf(newest, newest.members);
  const written = (status.members ?? []).flatMap(({ name, role, incarnation }) =>
    incarnation !== undefined && (role === 'Leader' || role === 'Follower') ? [{ name, incarnation }] : [],
  );
  const voters = written.length > 0 ? written : (status.founding?.founders ?? []);
  return { voters, halves: [voters] };
}

function votersOf({ leaving, entering }: ApiStatus, members: readonly ApiMember[]): KnownVoters {
  const inRole = members.filter(({ role }) => role === 'Voter');
  if (leaving === undefined) return { voters: inRole, halves: [inRole] };
  const newHalf = members.filter(({ id }) => entering?.includes(id));
  const oldHalf = members.filter(({ id }) => leaving.includes(id));
  return { voters: [...new Set([...oldHalf, ...newHalf])], halves: [oldHalf, newHalf] };
}

/**
 * Whether a quorum remains without the lost voters. Also true if no voter is known, because there is then no evidence
 * that quorum is lost.
 */
function hasQuorumWithout(halves: readonly (readonly Voter[])[], lost: readonly Voter[]): boolean {
  return halves.every(
    (half) => half.length === 0 || half.filter((voter) => !lost.includes(voter)).length >= quorumOf(half.length),
  );
}

function isAlive(view: ClusterView, { name, incarnation }: Voter): boolean {
  const instance = instanceNamed(view, name);
  return instance !== null && instance.incarnation === incarnation && hasData(instance.status);
}

/** Whether a voter's data is no longer on its volume or is unreadable, so that waiting is pointless. */
function isGone(view: ClusterView, { name, incarnation }: Voter): boolean {
  const instance = instanceNamed(view, name);
  if (instance === null || (instance.incarnation !== null && instance.incarnation !== incarnation)) return true;
  return reportsNoUsableData(view, instance);
}

function reportsNoUsableData(view: ClusterView, instance: Instance): boolean {
  return diagnose(view, instance).recovery === 'AtOnce';
}

/**
 * Whether this ordinal has no pod and no member data: it has no volume, or the volume's annotations show that it
 * belongs to no member.
 */
function isVacant({ pod, volume }: Instance): boolean {
  return pod === null && (volume === null || (volume.incarnation !== null && volume.clusterId === null));
}

/**
 * Whether a voter has been unavailable for a long time. If the status was lost, the time counts from when the pod
 * became unready.
 */
function isLongUnavailable(view: ClusterView, { name }: Voter): boolean {
  const instance = instanceNamed(view, name);
  const pod = instance?.pod ?? null;
  const notReadyMs = pod === null || pod.isReady || pod.readyChangedMs === null ? 0 : view.nowMs - pod.readyChangedMs;
  return (lostForMs(view, name) ?? notReadyMs) >= lostTimeoutMs(view, instance);
}

function hasData(status: ApiStatus | null): status is ApiStatus {
  return status !== null && (status.state === 'Member' || status.state === 'Joining');
}

/**
 * The members that could continue alone, sorted with the most up-to-date log first. The first member has every
 * committed entry that any of the others has.
 */
function survivorsOf(view: ClusterView, voters: readonly Voter[]): readonly Instance[] {
  return view.instances
    .filter(
      (instance) =>
        instance.set === 'Voters' &&
        instance.status?.state === 'Member' &&
        instance.status.cluster_id === view.status.clusterID &&
        voters.some(({ incarnation }) => incarnation === instance.incarnation),
    )
    .sort((a, b) => compareProgress(b.status, a.status) || a.ordinal - b.ordinal);
}

/** Compares logs as in an election (Raft paper, 5.4.1): a longer log with an older term may lack committed entries. */
function compareProgress(a: ApiStatus | null, b: ApiStatus | null): number {
  return (a?.last_term ?? 0) - (b?.last_term ?? 0) || (a?.last_index ?? 0) - (b?.last_index ?? 0);
}

type Offer = NonNullable<RaftClusterStatus['quorumRecovery']>;

function offer(view: ClusterView, lost: readonly string[], survivors: readonly Instance[]): Outcome {
  const { status, nowMs, cluster } = view;
  const since = isoTime(nowMs);
  const quorumRecovery: Offer = {
    nonce: digest(cluster.metadata.uid, status.clusterID, lost, since),
    survivors: survivors.map(({ name }) => name),
    lost: [...lost],
    step: 'Offered',
    since,
  };
  const message =
    `Quorum is lost: ${lost.join(', ')} ${verb(lost, 'is', 'are')} unavailable, and ` +
    `${quorumRecovery.survivors.join(', ')} survived. To recover from ${quorumRecovery.survivors[0]}, set ` +
    `spec.quorumRecovery.acknowledge to ${quorumRecovery.nonce}`;
  return record({ quorumRecovery }, 'Warning', 'QuorumLost', message, cluster.metadata.name);
}

function consent(view: ClusterView, offered: Offer, survivors: readonly Instance[]): Outcome {
  const { spec, status, cluster } = view;
  const chosen = spec.quorumRecovery.survivor ?? survivors[0]!.name;
  if (!survivors.some(({ name }) => name === chosen)) {
    return wait('quorum is lost', [
      `spec.quorumRecovery.survivor is ${chosen}, which has no data or is not responding`,
    ]);
  }
  // This member has the most up-to-date log, but its data is corrupt. The user must choose the survivor.
  if (spec.quorumRecovery.survivor === undefined && instanceNamed(view, chosen)?.differs === true) {
    return wait('quorum is lost', [
      `the data of ${chosen} differs from the former majority's: set spec.quorumRecovery.survivor to one of ` +
        `${survivors.map(({ name }) => name).join(', ')}`,
    ]);
  }
  const message = `Recovering from ${chosen}: stopping all other members first`;
  const quorumRecovery: Offer = {
    ...offered,
    survivor: chosen,
    clusterID: digest(cluster.metadata.uid, status.clusterID, offered.nonce),
    ...(status.clusterID === undefined ? {} : { formerClusterID: status.clusterID }),
    step: 'StoppingOthers',
    since: isoTime(view.nowMs),
  };
  return record({ quorumRecovery }, 'Warning', 'RecoveringQuorum', message, chosen);
}

function sameNames(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((name, index) => name === b[index]);
}
