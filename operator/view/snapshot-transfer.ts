/** A member is unready for as long as it receives a snapshot, which can take hours. A restart would discard that work. */
import { MAX_TRANSFER_HOURS } from './causes.ts';
import { type ClusterView, type Instance, reportOfLeader } from './cluster-view.ts';
import { isInContactWithLeader } from './connectivity.ts';

/** Half of the shortest timeout that counts from `snapshotSeenAt`. Each refresh is a status write. */
const REFRESH_MS = 30_000;

export function isReceivingSnapshot(view: ClusterView, { member, isMember, pod, status }: Instance): boolean {
  if (member === null || !isMember || status?.state === 'Parked') return false;
  if (pod?.phase !== 'Running' || pod.deletionDueMs !== null) return false;
  const unreadyMs = pod.isReady ? 0 : view.nowMs - (pod.readyChangedMs ?? pod.createdMs);
  if (unreadyMs >= MAX_TRANSFER_HOURS * 3_600_000) return false;
  const progress = reportOfLeader(view.leader)?.peers?.find(({ id }) => id === member.id);
  // The leader also tries to send a snapshot to a member that is down.
  return progress?.state === 'Snapshot' && isInContactWithLeader(view, member);
}

/**
 * When the member was last seen receiving a snapshot; 0 if not since it was last ready. Timeouts count from then,
 * because the member still has to apply the entries that were written during the transfer.
 */
export function snapshotSeenMs(view: ClusterView, instance: Instance): number {
  const recorded = view.status.members?.find(({ name }) => name === instance.name)?.snapshotSeenAt;
  const seenMs = recorded === undefined ? 0 : Date.parse(recorded);
  return view.nowMs - seenMs >= REFRESH_MS && isReceivingSnapshot(view, instance) ? view.nowMs : seenMs;
}
