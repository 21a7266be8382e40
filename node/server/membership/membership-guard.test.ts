import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PeerProgress, RaftStatus } from '../../raft/types.ts';
import type { Membership } from '../../store/types.ts';
import { isQuorumCritical, rejectionOf } from './membership-guard.ts';

const membershipOf = (voters: number[], learners: number[] = [], leaving: number[] | null = null): Membership => ({
  configIndex: 1,
  lastMemberId: 9,
  members: [...new Set([...voters, ...learners, ...(leaving ?? [])])].map((id) => ({
    id,
    name: `m${id}`,
    peerAddress: `host:${id}`,
    incarnation: `${id}`,
  })),
  voters,
  leaving,
});

const peer = (id: number, options: Partial<PeerProgress> = {}): PeerProgress => ({
  id,
  match: 5000,
  next: 5001,
  state: 'Replicate',
  isLearner: false,
  isRecentlyActive: true,
  ...options,
});

const leaderOf = (peers: PeerProgress[]): RaftStatus => ({
  id: 1,
  role: 'Leader',
  term: 2,
  vote: 1,
  leader: 1,
  commit: 5000,
  applied: 5000,
  firstIndex: 1,
  lastIndex: 5000,
  lastTerm: 1,
  durableIndex: 5000,
  configuration: { voters: [1, ...peers.filter((p) => !p.isLearner).map((p) => p.id)], leaving: null, learners: [] },
  transferee: 0,
  hasCommittedInTerm: true,
  peers,
});

test('a learner is promoted only if it is caught up and recently active', () => {
  const membership = membershipOf([1, 2, 3], [4]);
  const rejection = (learner: Partial<PeerProgress>) =>
    rejectionOf(
      { kind: 'Promote', id: 4 },
      membership,
      leaderOf([peer(2), peer(3), peer(4, { isLearner: true, ...learner })]),
    )?.code;
  assert.equal(rejection({}), undefined);
  assert.equal(rejection({ match: 4000 }), undefined);
  assert.equal(rejection({ match: 3999 }), 'learner_not_in_sync');
  assert.equal(rejection({ state: 'Snapshot' }), 'learner_not_in_sync');
  assert.equal(rejection({ isRecentlyActive: false }), 'learner_not_in_sync');
});

test('a voter is not removed if the remaining voters would have no quorum', () => {
  const membership = membershipOf([1, 2, 3]);
  const leader = leaderOf([peer(2), peer(3, { isRecentlyActive: false })]);
  assert.equal(rejectionOf({ kind: 'Remove', id: 2 }, membership, leader)?.code, 'quorum_at_risk');
  assert.equal(rejectionOf({ kind: 'Remove', id: 3 }, membership, leader), null);
});

test('an unknown member ID is reported instead of counted as an unreachable voter', () => {
  const alone = membershipOf([1]);
  const leader = leaderOf([]);
  assert.equal(rejectionOf({ kind: 'Promote', id: 9 }, alone, leader)?.code, 'member_not_found');
  assert.deepEqual(rejectionOf({ kind: 'ReplaceVoters', voters: [1, 9] }, alone, leader), {
    code: 'member_not_found',
    message: 'there is no member 9',
  });
});

test('a single voter grows to three only when both learners are caught up', () => {
  const membership = membershipOf([1], [2, 3]);
  const change = { kind: 'ReplaceVoters', voters: [1, 2, 3] } as const;
  const learners = (last: Partial<PeerProgress>) =>
    leaderOf([peer(2, { isLearner: true }), peer(3, { isLearner: true, ...last })]);
  assert.equal(rejectionOf(change, membership, learners({})), null);
  assert.equal(rejectionOf(change, membership, learners({ match: 0 }))?.code, 'learner_not_in_sync');
});

test('a member is quorum-critical if the others form no quorum in either voter set of a joint configuration', () => {
  const alive =
    (...ids: number[]) =>
    (id: number) =>
      ids.includes(id);
  assert.equal(isQuorumCritical(membershipOf([1, 2, 3]), 1, alive(1, 2, 3)), false);
  assert.equal(isQuorumCritical(membershipOf([1, 2, 3]), 1, alive(1, 2)), true);
  assert.equal(isQuorumCritical(membershipOf([1]), 1, alive(1)), true);
  assert.equal(isQuorumCritical(membershipOf([1, 2, 3], [4]), 4, alive(4)), false);
  assert.equal(isQuorumCritical(membershipOf([1, 2, 3, 4, 5], [], [1, 2]), 1, alive(1, 2, 3, 4, 5)), true);
});
