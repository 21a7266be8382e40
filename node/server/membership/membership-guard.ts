/**
 * Checks whether a membership change is safe to propose, based on the leader's view of its peers. At apply time, the
 * store repeats the checks that depend only on the membership.
 */

import type { ApiErrorCode } from '../../../client/api/errors.ts';
import type { RaftStatus } from '../../raft/types.ts';
import type { Membership, MembershipChange } from '../../store/types.ts';

export type Rejection = { readonly code: ApiErrorCode; readonly message: string };

/** A learner this close to the leader's last entry will not stall the cluster as a voter. */
const MAX_PROMOTION_LAG_ENTRIES = 1000;

export function rejectionOf(change: MembershipChange, membership: Membership, status: RaftStatus): Rejection | null {
  switch (change.kind) {
    case 'AddLearner':
    case 'AddUnclaimed':
    case 'UpdateAddress':
    case 'Publish':
      return null;
    case 'Promote':
      return (
        unknownMember([change.id], membership) ??
        learnerBehind(change.id, membership, status) ??
        withoutQuorum([...membership.voters, change.id], status)
      );
    case 'Remove':
      return withoutQuorum(
        membership.voters.filter((id) => id !== change.id),
        status,
      );
    case 'ReplaceVoters': {
      const unknown = unknownMember(change.voters, membership);
      if (unknown !== null) return unknown;
      for (const id of change.voters) {
        const behind = learnerBehind(id, membership, status);
        if (behind !== null) return behind;
      }
      return withoutQuorum(change.voters, status);
    }
  }
}

/**
 * Whether the cluster would lose its quorum without this member. A joint configuration needs a quorum in both voter
 * sets.
 */
export function isQuorumCritical(membership: Membership, id: number, isAlive: (id: number) => boolean): boolean {
  const halves = membership.leaving === null ? [membership.voters] : [membership.voters, membership.leaving];
  return halves.some((voters) => {
    if (!voters.includes(id)) return false;
    const aliveWithout = voters.filter((voter) => voter !== id && isAlive(voter)).length;
    return aliveWithout < quorumOf(voters.length);
  });
}

export function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/** Rejects an unknown member ID, which would otherwise count as an unreachable voter. */
function unknownMember(ids: readonly number[], { members }: Membership): Rejection | null {
  const id = ids.find((wanted) => members.every((member) => member.id !== wanted));
  return id === undefined ? null : { code: 'member_not_found', message: `there is no member ${id}` };
}

function learnerBehind(id: number, membership: Membership, status: RaftStatus): Rejection | null {
  if (membership.voters.includes(id)) return null;
  const progress = status.peers.find((peer) => peer.id === id);
  if (progress === undefined) return null; // this leader has no such peer: the store checks again
  const lag = status.lastIndex - progress.match;
  if (progress.state === 'Replicate' && progress.isRecentlyActive && lag <= MAX_PROMOTION_LAG_ENTRIES) return null;
  const why = progress.isRecentlyActive ? `it is ${lag} entries behind` : 'the leader has not heard from it recently';
  return { code: 'learner_not_in_sync', message: `member ${id} cannot become a voter yet: ${why}` };
}

/** Rejects a voter set without an active quorum, like etcd's strict reconfiguration check. */
function withoutQuorum(voters: readonly number[], status: RaftStatus): Rejection | null {
  if (voters.length === 0) return null; // the store refuses to remove the last voter
  const active = new Set(status.peers.filter((peer) => peer.isRecentlyActive).map((peer) => peer.id));
  active.add(status.id);
  const present = voters.filter((id) => active.has(id)).length;
  if (present >= quorumOf(voters.length)) return null;
  return {
    code: 'quorum_at_risk',
    message:
      `only ${present} of the ${voters.length} remaining voters would be reachable: restore the unreachable ` +
      'members or remove them first',
  };
}
