/**
 * The evidence that `healing.deadNodeAfterSeconds` requires. A node that has only lost the API server is not ready
 * either, so the leader must confirm the loss. Missing information never counts.
 */
import type { MemberStatus } from '../api/types.ts';
import { findHomeNode } from '../observe/types.ts';
import { type ClusterView, type Instance, isoTime, quorumOf, reportOfLeader } from './cluster-view.ts';
import { isInContactWithLeader } from './connectivity.ts';
import { runnableSinceMs } from './lost-members.ts';

/** Followers rarely talk to each other, so a new leader's lack of contact says nothing at first. */
const MIN_TENURE_MS = 60_000;

/**
 * How long a drained node may take to boot after an uncordon. Kubernetes does not record the time of an uncordon, so
 * this applies to every member whose pod is gone. An election restarts the wait, so it does not grow with the delay.
 */
const MAX_BOOT_MS = 900_000;

/** Whether the pod or its local disk has spent the whole delay on a node that is not ready. False without the field. */
export function isOnDeadNode(view: ClusterView, instance: Instance): boolean {
  const { pod, member } = instance;
  const unreadySinceMs = findHomeNode(instance)?.unreadySinceMs;
  if (pod === null || unreadySinceMs === undefined) return false;
  // A new pod can land on a node that is already dead, if it tolerates every taint. A member's disk was there before.
  const arrivedMs = pod.node === null && member !== null ? 0 : pod.createdMs;
  return exceedsDelay(view, view.nowMs - Math.max(unreadySinceMs, arrivedMs));
}

/** A person is at work on a drained node, and may uncordon it just before it is ready again. */
export function isDrained(instance: Instance): boolean {
  return findHomeNode(instance)?.isCordoned === true && instance.pod?.node == null;
}

/** Nodes return one by one from a wider outage, so the delay counts only while the other voters can form a quorum. */
export function hadQuorumDuringDelay(view: ClusterView, { name }: Instance): boolean {
  const runnable = view.instances
    .filter((other) => other.name !== name && other.member?.role === 'Voter' && other.isHealthy)
    .filter(({ pod }) => pod !== null && exceedsDelay(view, view.nowMs - runnableSinceMs(pod)));
  return runnable.length >= quorumOf(view.voters.length);
}

/** `status.members[].noContact`. Members do not report when they were elected, so the operator times each term. */
export function trackNoContact(view: ClusterView, instance: Instance): MemberStatus['noContact'] {
  const { name, member } = instance;
  if (view.spec.healing.deadNodeAfterSeconds === undefined || findHomeNode(instance)?.isReady !== false)
    return undefined;
  if (isDrained(instance)) return undefined;
  const recorded = view.status.members?.find((one) => one.name === name)?.noContact;
  const term = reportOfLeader(view.leader)?.term;
  // If each failed poll restarted the wait, a busy leader could postpone the replacement indefinitely.
  if (term === undefined || view.configuration === null)
    return recorded !== undefined && hasLeaderInTerm(view, recorded.term) ? recorded : undefined;
  if (member === null || findSilenceMs(view, instance) === undefined || isInContactWithLeader(view, member))
    return undefined;
  return recorded?.term === term ? recorded : { term, since: isoTime(view.nowMs) };
}

function hasLeaderInTerm({ instances }: ClusterView, term: number): boolean {
  return instances.some(({ reported }) => reported?.term === term && (reported.leader ?? 0) !== 0);
}

export function isLossConfirmed(view: ClusterView, instance: Instance): boolean {
  const noContact = trackNoContact(view, instance);
  if (noContact === undefined || instance.reported !== null || instance.isOpening) return false;
  const confirmedMs = view.nowMs - Date.parse(noContact.since);
  if (instance.pod?.node == null && confirmedMs < MAX_BOOT_MS && !exceedsDelay(view, confirmedMs)) return false;
  return confirmedMs >= MIN_TENURE_MS && exceedsDelay(view, findSilenceMs(view, instance) ?? 0);
}

/** The time since the leader's last contact with the member; undefined if no leader reports on it. */
function findSilenceMs({ leader }: ClusterView, { member }: Instance): number | undefined {
  const progress = reportOfLeader(leader)?.peers?.find(({ id }) => id === member?.id);
  return progress?.last_contact_ms === null ? Number.POSITIVE_INFINITY : progress?.last_contact_ms;
}

function exceedsDelay({ spec: { healing } }: ClusterView, elapsedMs: number): boolean {
  return healing.deadNodeAfterSeconds !== undefined && elapsedMs >= healing.deadNodeAfterSeconds * 1000;
}
