/**
 * Tells what a Configuration entry is going to make of the membership, before it is applied: the core needs to know who
 * will count then. Pure.
 */
import type { Entry } from '../raft/types.ts';
import { decodeProposal } from '../store/codec/codec.ts';
import { applyMembershipChange, leaveJoint } from '../store/execute/membership.ts';
import type { Membership } from '../store/types.ts';

/**
 * The membership after this entry. The entry may still turn out void for a reason that lies outside of the membership,
 * such as a permission that was taken away: the core has then told more members of its commit than was needed.
 *
 * @param membership what the Configuration entry before this one makes of it
 */
export function membershipAfter(membership: Membership, { index, data }: Entry): Membership {
  if (data.length === 0) return leaveJoint(membership, index);
  const { command } = decodeProposal(data);
  if (command.kind !== 'ChangeMembership') throw new Error(`entry ${index} of kind Configuration is a ${command.kind}`);
  const changed = applyMembershipChange(membership, command.change, command.expectedConfigIndex, index);
  return 'kind' in changed ? membership : changed.membership;
}
