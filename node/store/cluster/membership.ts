/**
 * Pure functions that change the membership. A change of at most one voter takes effect directly (Raft thesis, section
 * 4.1). A larger change goes through a joint configuration (section 4.3), in which `leaving` is the old voter set.
 */
import { failed, invariant } from '../commands/errors.ts';
import type { Failed, MemberDetails, MemberRecord, Membership, MembershipChange } from '../commands/types.ts';
import { addedEtcdId } from './etcd-ids.ts';

/** Voters and learners in the form that the Raft core requires: sorted, with no learner in either voter set. */
export type VoterSets = {
  readonly voters: readonly number[];
  readonly leaving: readonly number[] | null;
  readonly learners: readonly number[];
};

/** Whether a member votes. In a joint configuration, the members of both voter sets do. */
export function isVoter({ voters, leaving }: Membership, id: number): boolean {
  return voters.includes(id) || (leaving?.includes(id) ?? false);
}

/** Whether a member was added as a voter, but does not vote yet. */
export function awaitsPromotion(membership: Membership, id: number): boolean {
  return !isVoter(membership, id) && membership.members.some((member) => member.id === id && member.addedAsVoter);
}

export function hasDetails<T extends MemberRecord | MembershipChange>(value: T): value is T & MemberDetails {
  return 'peerUrls' in value || 'addedAsVoter' in value;
}

export function configurationOf(membership: Membership): VoterSets {
  const { voters, leaving, members } = membership;
  return { voters, leaving, learners: members.map(({ id }) => id).filter((id) => !isVoter(membership, id)) };
}

/**
 * @param expectedConfigIndex the config index that the proposer saw; the change fails if the membership has changed
 * since
 * @param index the entry's index, which becomes the new config index
 * @returns the new membership and the `id` of the added or changed member, or 0 if several members changed
 */
export function applyMembershipChange(
  membership: Membership,
  change: MembershipChange,
  expectedConfigIndex: number,
  index: number,
): { readonly membership: Membership; readonly id: number } | Failed {
  if (expectedConfigIndex !== membership.configIndex) {
    return failed(
      'config_index_mismatch',
      `the membership is at config index ${membership.configIndex}, not ${expectedConfigIndex}: read it again ` +
        'before retrying',
    );
  }
  if (membership.leaving !== null) {
    return failed('configuration_joint', 'another membership change is in progress: wait for it to finish');
  }
  invariant(index > membership.configIndex, `entry ${index} changes the newer membership ${membership.configIndex}`);
  switch (change.kind) {
    case 'AddLearner':
      return addLearner(membership, change, index);
    case 'AddUnclaimed':
      return addUnclaimed(membership, change, index);
    case 'UpdateAddress':
      return updateAddress(membership, change, index);
    case 'Publish':
      return publish(membership, change, index);
    case 'Promote':
      return promote(membership, change.id, index);
    case 'Remove':
      return remove(membership, change.id, index);
    case 'ReplaceVoters':
      return replaceVoters(membership, change.voters, index);
  }
}

/** Leaves the joint configuration. Does nothing if there is none, because two leaders may both have proposed this. */
export function leaveJoint(membership: Membership, index: number): Membership {
  if (membership.leaving === null) return membership;
  const gone = membership.leaving.filter((id) => !membership.voters.includes(id));
  return {
    ...membership,
    configIndex: index,
    members: membership.members.filter(({ id }) => !gone.includes(id)),
    leaving: null,
  };
}

function addLearner(
  membership: Membership,
  { name, peerAddress, incarnation }: Extract<MembershipChange, { kind: 'AddLearner' }>,
  index: number,
): { membership: Membership; id: number } | Failed {
  const claimed = membership.members.find((member) => isUnclaimed(member) && member.peerAddress === peerAddress);
  const others = membership.members.filter((member) => member !== claimed);
  for (const member of others) {
    const held = heldBy(member, name, peerAddress, incarnation);
    if (held !== null) return taken(held, member);
  }
  const id = claimed?.id ?? membership.lastMemberId + 1;
  const added = { ...(claimed ?? addedEtcdId(membership, index)), id, name, peerAddress, incarnation };
  const members = [...others, added].sort((a, b) => a.id - b.id);
  const lastMemberId = Math.max(membership.lastMemberId, id);
  return { membership: { ...membership, configIndex: index, lastMemberId, members }, id };
}

function addUnclaimed(
  membership: Membership,
  { kind: _, ...added }: Extract<MembershipChange, { kind: 'AddUnclaimed' }>,
  index: number,
): { membership: Membership; id: number } | Failed {
  const { peerAddress } = added;
  const holder = membership.members.find((member) => sharesAddress(member, added));
  if (holder !== undefined) return taken(`peer address ${peerAddress}`, holder);
  const id = membership.lastMemberId + 1;
  const members = [
    ...membership.members,
    { ...added, ...addedEtcdId(membership, index), id, name: '', incarnation: '' },
  ];
  return { membership: { ...membership, configIndex: index, lastMemberId: id, members }, id };
}

function updateAddress(
  membership: Membership,
  { kind: _, id, ...address }: Extract<MembershipChange, { kind: 'UpdateAddress' }>,
  index: number,
): { membership: Membership; id: number } | Failed {
  if (!isMember(membership, id)) return notFound(id);
  const holder = membership.members.find((member) => member.id !== id && sharesAddress(member, address));
  if (holder !== undefined) return taken(`peer address ${address.peerAddress}`, holder);
  const moved = ({ peerUrls: _old, ...member }: MemberRecord): MemberRecord => ({ ...member, ...address });
  const members = membership.members.map((member) => (member.id === id ? moved(member) : member));
  return { membership: { ...membership, configIndex: index, members }, id };
}

function publish(
  membership: Membership,
  { id, name, clientUrls }: Extract<MembershipChange, { kind: 'Publish' }>,
  index: number,
): { membership: Membership; id: number } | Failed {
  if (!isMember(membership, id)) return notFound(id);
  const holder = membership.members.find((member) => member.id !== id && member.name === name);
  if (holder !== undefined) return taken(`name ${name}`, holder);
  const members = membership.members.map((member) => (member.id === id ? { ...member, name, clientUrls } : member));
  return { membership: { ...membership, configIndex: index, members }, id };
}

type Addressed = Pick<MemberRecord, 'peerAddress' | 'peerUrls'>;

function sharesAddress(a: Addressed, b: Addressed): boolean {
  return a.peerAddress === b.peerAddress || (a.peerUrls?.some((url) => b.peerUrls?.includes(url)) ?? false);
}

function taken(what: string, { id, name }: MemberRecord): Failed {
  return failed('member_exists', `${what} is in use by member ${id} (${name}): remove that member first`);
}

export function isUnclaimed({ incarnation }: MemberRecord): boolean {
  return incarnation === '';
}

function notStarted(id: number): Failed {
  return failed('invalid_request', `member ${id} has not started: no member has joined from its peer address yet`);
}

function heldBy(member: MemberRecord, name: string, peerAddress: string, incarnation: string): string | null {
  if (member.name === name) return `name ${name}`;
  if (member.peerAddress === peerAddress) return `peer address ${peerAddress}`;
  if (member.incarnation === incarnation) return `incarnation ${incarnation}`;
  return null;
}

function promote(membership: Membership, id: number, index: number): { membership: Membership; id: number } | Failed {
  if (!isMember(membership, id)) return notFound(id);
  if (membership.voters.includes(id)) return failed('not_a_learner', `member ${id} is a voter already`);
  if (membership.members.some((member) => member.id === id && isUnclaimed(member))) return notStarted(id);
  const voters = ascending([...membership.voters, id]);
  return { membership: { ...membership, configIndex: index, voters }, id };
}

function remove(membership: Membership, id: number, index: number): { membership: Membership; id: number } | Failed {
  if (!isMember(membership, id)) return notFound(id);
  const voters = membership.voters.filter((voter) => voter !== id);
  if (voters.length === 0)
    return failed('last_voter', `member ${id} is the last voter, and a cluster requires at least one`);
  const members = membership.members.filter((member) => member.id !== id);
  return { membership: { ...membership, configIndex: index, members, voters }, id };
}

function replaceVoters(
  membership: Membership,
  target: readonly number[],
  index: number,
): { membership: Membership; id: number } | Failed {
  const voters = ascending([...new Set(target)]);
  if (voters.length === 0)
    return failed('last_voter', 'the new set of voters is empty, and a cluster requires at least one voter');
  const unknown = voters.find((id) => !isMember(membership, id));
  if (unknown !== undefined) return notFound(unknown);
  const unclaimed = membership.members.find((member) => isUnclaimed(member) && voters.includes(member.id));
  if (unclaimed !== undefined) return notStarted(unclaimed.id);
  const added = voters.filter((id) => !membership.voters.includes(id));
  const removed = membership.voters.filter((id) => !voters.includes(id));
  const joint = { ...membership, configIndex: index, voters, leaving: membership.voters };
  const isSimple = added.length + removed.length <= 1;
  return { membership: isSimple ? leaveJoint(joint, index) : joint, id: 0 };
}

function isMember(membership: Membership, id: number): boolean {
  return membership.members.some((member) => member.id === id);
}

function notFound(id: number): Failed {
  return failed('member_not_found', `there is no member ${id}`);
}

function ascending(ids: number[]): number[] {
  return ids.sort((a, b) => a - b);
}
