/** Recognizes members that run, but cannot reach each other or be reached by the operator. Needs no quorum. */

import type { ApiMember } from '../../client/api/membership.ts';
import { ports } from '../api/names.ts';
import { listed, verb } from '../api/sentence.ts';
import { stableMessage } from '../api/stable-message.ts';
import { type ClusterView, type Instance, instancesOf, quorumOf, reportOfLeader } from './cluster-view.ts';
import { isOnLostNode, runnableSinceMs } from './lost-members.ts';

/** How long running voters may need to find each other and elect a leader. */
const ELECTS_WITHIN_MS = 30_000;
/** A shorter loss of the leader, as in a network glitch, is no reason for a restart. */
const LEADERLESS_MS = 60_000;

/** The voters according to the quorum, or else the status, or else their ordinals. */
export function presumeVoters(view: ClusterView): readonly Instance[] {
  const instances = instancesOf(view, 'Voters');
  if (view.configuration !== null) return instances.filter(({ member }) => member?.role === 'Voter');
  const recorded = (view.status.members ?? []).filter(({ role }) => role === 'Leader' || role === 'Follower');
  return instances.filter(({ name, isWanted }) =>
    recorded.length === 0 ? isWanted : recorded.some((member) => member.name === name),
  );
}

/** Whether the cluster keeps its quorum while one voter restarts. */
export function toleratesRestart(view: ClusterView): boolean {
  return presumeVoters(view).length > 2;
}

/** Whether the member is unready although enough voters have been running for long enough to elect a leader. */
export function isElectionStuck(view: ClusterView, { pod, status }: Instance): boolean {
  if (view.configuration !== null || pod === null || pod.isReady || status?.state !== 'Member') return false;
  const voters = presumeVoters(view);
  const isRestarting = (voter: Instance): boolean =>
    voter.pod === null
      ? voter.warning === null
      : voter.pod.deletionDueMs !== null || view.nowMs - runnableSinceMs(voter.pod) < ELECTS_WITHIN_MS;
  return (
    view.nowMs - (pod.readyChangedMs ?? pod.createdMs) >= LEADERLESS_MS &&
    voters.filter((voter) => voter.status?.state === 'Member').length >= quorumOf(voters.length) &&
    !voters.some((voter) => isRestarting(voter) && !isOnLostNode(voter))
  );
}

/** Whether the member's client port accepts connections, but the TLS handshake with the operator fails. */
export function hasCertificateError({ tlsFailure, pod }: Instance): boolean {
  if (tlsFailure === null || pod?.deletionDueMs !== null) return false;
  // A member that rejects the operator's certificate closes the connection, but so does one that crashes.
  return pod.isReady || tlsFailure === 'Certificate';
}

export function certificateAdvice({ name, error, tlsFailure }: Instance): string {
  // A mesh that denies the operator accepts the connection and closes it, like a member that rejects a certificate.
  const meshAdvice =
    tlsFailure === 'Closed' ? `check whether a service mesh blocks the operator from port ${ports.client}, ` : '';
  return `the TLS handshake with ${name} fails (${error}): ${meshAdvice}renew the certificate in its Secret, or correct spec.tls.client`;
}

/**
 * Whether the kubelet reports that the member serves, although it does not respond to the operator. Such silence is no
 * evidence of a loss. The healing timer runs anyway, so that a real loss waits only until Kubernetes notices it.
 */
export function isReadyButUnreachable(instance: Instance): boolean {
  const { pod, status } = instance;
  if (status !== null || hasCertificateError(instance)) return false;
  return pod?.isReady === true && pod.deletionDueMs === null && !isOnLostNode(instance);
}

/** A member is ready only while it has a leader, so even one of these voters contradicts a quorum loss. */
export function listUnreachableVoters(view: ClusterView): readonly Instance[] {
  return instancesOf(view, 'Voters').filter(isReadyButUnreachable);
}

/** Omits the errors, which may alternate: a change of the plan's reason resets the progress deadline. */
export function describeUnreachable(unreachable: readonly Pick<Instance, 'name'>[]): string {
  const names = unreachable.map(({ name }) => name);
  return `the operator cannot reach port ${ports.client} of ${listed(names)}, whose ${verb(names, 'pod is', 'pods are')} ready`;
}

export function unreachableAdvice(unreachable: readonly Instance[]): readonly string[] {
  return [
    ...unreachable.map(({ name, error }) => `the request to ${name} fails: ${stableMessage(error ?? 'no response')}`),
    `if this persists, check whether a NetworkPolicy or a service mesh blocks the operator from ports ${ports.client} and ${ports.health}`,
    'if the fix changes spec.podTemplate and no rollout starts, set spec.updateStrategy.type to Manual, and delete one pod at a time, each when all pods are ready',
  ];
}

export function isInContactWithLeader({ leader }: ClusterView, { id }: ApiMember): boolean {
  const contactMs = reportOfLeader(leader)?.peers?.find((peer) => peer.id === id)?.last_contact_ms ?? null;
  return contactMs !== null && contactMs < 10_000;
}

/** Whether a running or joining member has no contact with the leader that the others have elected. */
export function isIsolated(view: ClusterView, { pod, status, member }: Instance): boolean {
  if (member === null || pod === null || pod.isReady || status === null || status.state === 'Parked') return false;
  const unreadyMs = view.nowMs - (pod.readyChangedMs ?? pod.createdMs);
  return (status.leader ?? 0) === 0 && !isInContactWithLeader(view, member) && unreadyMs >= LEADERLESS_MS;
}

export function isolationAdvice({ name }: Instance): string {
  return `${name} finds no leader; check its log for peer certificate and network errors`;
}
