/**
 * A pure function that predicts the membership after a Configuration entry, because the Raft core needs the future
 * voters before the entry is applied.
 */
import type { Entry } from '../../raft/types.ts';
import { applyMembershipChange, leaveJoint } from '../../store/cluster/index.ts';
import { decodeProposal } from '../../store/codec/index.ts';
import type { Membership } from '../../store/types.ts';

/**
 * The membership after this entry. The prediction is wrong if the entry later fails for another reason, such as a
 * revoked permission. That is harmless: the leader has only notified more members of the commit than necessary.
 *
 * @param membership the membership after the previous Configuration entry
 */
export function membershipAfter(membership: Membership, { index, data }: Entry): Membership {
  if (data.length === 0) return leaveJoint(membership, index);
  const { command } = decodeProposal(data);
  if (command.kind !== 'ChangeMembership') throw new Error(`entry ${index} of kind Configuration is a ${command.kind}`);
  const changed = applyMembershipChange(membership, command.change, command.expectedConfigIndex, index);
  return 'kind' in changed ? membership : changed.membership;
}
