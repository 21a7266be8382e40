/**
 * Campaigns and voting (paper section 5.2; thesis sections 3.4, 3.6.1, 4.2.3 and 9.6).
 *
 * A campaign starts with a pre-vote, and increments the term only if a quorum would grant its vote. A leadership
 * transfer skips the pre-vote, because the leader requested the election.
 */
import { recordVoterCommit } from './commit-notice.ts';
import { votersOf } from './configuration.ts';
import type { CandidateState, Core } from './core.ts';
import { voteResult } from './quorum.ts';
import { becomeCandidate, becomeLeader, becomePreCandidate, loseElection } from './transitions.ts';
import {
  type CommitHint,
  type ElectionReason,
  type MemberId,
  NO_MEMBER,
  type VoteRequest,
  type VoteResponse,
} from './types.ts';

/** Starts a campaign if this member is eligible. During a campaign, only retries the voters that have not responded. */
export function campaign(core: Core, reason: ElectionReason): void {
  if (core.state.role === 'Leader' || !core.isPromotable) return;
  if (core.state.role !== 'Follower') {
    retryVoteRequests(core, core.state);
    return;
  }
  preCampaign(core, reason);
}

/** Ends a campaign that timed out and starts the next one, with a new random timeout. */
export function campaignTimedOut(core: Core): void {
  loseElection(core, 'TimedOut');
  if (core.isPromotable) preCampaign(core, 'Timeout');
}

/** Campaigns immediately, without a pre-vote, because the leader chose this member as its successor (section 3.10). */
export function campaignForTransfer(core: Core): void {
  if (!core.isPromotable) return;
  core.outbox.events.push({ kind: 'ElectionStarted', term: core.term + 1, reason: 'Transfer' });
  startElection(core, 'Transfer');
}

/**
 * Resends the vote request to voters that have not responded. The request may have been lost, or a voter may have
 * ignored it before noticing the leader's failure. Without a retry, the candidate would wait a full election timeout.
 */
export function retryVoteRequests(core: Core, candidate: CandidateState): void {
  if (candidate.role === 'Candidate' && !candidate.votes.has(core.id)) return; // our own vote is not durable yet
  for (const voter of votersOf(core.configuration)) {
    if (!candidate.votes.has(voter)) core.outbox.messages.push(voteRequest(core, candidate, voter));
  }
}

/** Called when a hard state becomes durable. The candidate's own vote counts only from then on (etcd-io/etcd#14370). */
export function countOwnVote(core: Core): void {
  const { state, durableHardState } = core;
  if (state.role !== 'Candidate' || state.votes.has(core.id)) return;
  if (durableHardState.term !== core.term || durableHardState.vote !== core.id) return;
  recordVote(core, state, core.id, true);
}

export function handleVoteRequest(core: Core, request: VoteRequest): void {
  // A granted pre-vote carries the requested term, or the candidate would discard it as stale. A rejection carries our
  // term, so that a candidate that is behind catches up (canonical/raft#279).
  const isGranted = mayVoteFor(core, request);
  core.outbox.replies.push({
    kind: 'VoteResponse',
    from: core.id,
    to: request.from,
    term: isGranted ? request.term : core.term,
    isPreVote: request.isPreVote,
    granted: isGranted,
    committed: knownCommit(core),
  });
  learnCommit(core, request.from, request.committed);
  if (!isGranted) return;
  if (!request.isPreVote) {
    core.vote = request.from;
    core.electionElapsed = 0;
  } else if (yieldsTo(core, request)) loseElection(core, 'Yielded');
}

export function handleVoteResponse(core: Core, response: VoteResponse): void {
  countResponse(core, response);
  learnCommit(core, response.from, response.committed);
}

function countResponse(core: Core, response: VoteResponse): void {
  const { state } = core;
  if (state.role !== 'PreCandidate' && state.role !== 'Candidate') return;
  if (response.isPreVote !== (state.role === 'PreCandidate')) return;
  const grantedTerm = response.isPreVote ? core.term + 1 : core.term;
  if (response.granted && response.term !== grantedTerm) return; // a vote granted in an earlier campaign
  recordVote(core, state, response.from, response.granted);
}

/**
 * Whether this member grants its vote (figure 2, RequestVote 1 and 2).
 *
 * Learners respond too. The candidate considers this member a voter, and this member may not have applied its own
 * promotion yet. If this member stayed silent, the other voters might lack a quorum to elect a new leader. A candidate
 * that considers this member a learner neither requests nor counts its vote.
 */
function mayVoteFor(core: Core, request: VoteRequest): boolean {
  if (!core.hasReapplied || request.term < core.term) return false;
  const isFree =
    core.vote === request.from ||
    (core.vote === NO_MEMBER && core.leader === NO_MEMBER) ||
    (request.isPreVote && request.term > core.term);
  return isFree && core.log.isUpToDate(request.lastIndex, request.lastTerm);
}

/**
 * Whether this pre-candidate withdraws in favor of the requester.
 *
 * When the leader's connections break, or all members start together, the members campaign almost simultaneously. Two
 * members that grant each other's pre-votes would split the vote and wait for an election timeout, so one withdraws.
 *
 * A campaign that started after an election timeout is never withdrawn. Otherwise a requester that can send but not
 * receive messages could block all other campaigns forever.
 */
function yieldsTo(core: Core, request: VoteRequest): boolean {
  const { state, log } = core;
  if (state.role !== 'PreCandidate' || (state.reason !== 'LeaderLost' && state.reason !== 'Start')) return false;
  const isAhead = request.lastTerm > log.lastTerm || request.lastIndex > log.lastIndex;
  return isAhead || request.from < core.id;
}

function preCampaign(core: Core, reason: ElectionReason): void {
  core.outbox.events.push({ kind: 'ElectionStarted', term: core.term + 1, reason });
  const candidate = becomePreCandidate(core, reason);
  for (const voter of votersOf(core.configuration)) {
    if (voter !== core.id) core.outbox.messages.push(voteRequest(core, candidate, voter));
  }
  recordVote(core, candidate, core.id, true);
}

/**
 * Vote requests are sent only after the term and vote are durable. Otherwise a member could crash, campaign in the same
 * term again with a shorter log, and win with the votes granted to its first campaign.
 */
function startElection(core: Core, reason: ElectionReason): void {
  const candidate = becomeCandidate(core, reason);
  for (const voter of votersOf(core.configuration)) {
    if (voter !== core.id) core.outbox.replies.push(voteRequest(core, candidate, voter));
  }
}

function voteRequest(core: Core, candidate: CandidateState, to: MemberId): VoteRequest {
  const isPreVote = candidate.role === 'PreCandidate';
  return {
    kind: 'VoteRequest',
    from: core.id,
    to,
    term: isPreVote ? core.term + 1 : core.term,
    isPreVote,
    lastIndex: core.log.lastIndex,
    lastTerm: core.log.lastTerm,
    isTransfer: candidate.reason === 'Transfer',
    committed: knownCommit(core),
  };
}

function knownCommit(core: Core): CommitHint {
  const { committed } = core.log;
  return { index: committed, term: core.log.termAt(committed) as number };
}

/**
 * Learns the commit index from a vote message. Vote messages carry it because a configuration takes effect only when it
 * is known to be committed (tikv/raft-rs#411). Without the index, an election could deadlock. Suppose that only a
 * removed member knows of its removal, and it has the longest log. It does not campaign. The others still need its
 * vote, but it rejects them because their logs are shorter.
 *
 * Learning the index is safe in any term and configuration: a committed entry stays committed, and a log that has the
 * entry with this index and term also has all earlier entries. A leader ignores the index, because it commits by
 * counting replicas.
 */
function learnCommit(core: Core, from: MemberId, hint: CommitHint): void {
  if (hint === null || core.state.role === 'Leader' || !core.log.matches(hint.index, hint.term)) return;
  core.log.commitTo(hint.index);
  recordVoterCommit(core, from, hint.index);
}

/** Records a voter's first response and ignores later ones. */
function recordVote(core: Core, candidate: CandidateState, voter: MemberId, isGranted: boolean): void {
  if (!candidate.votes.has(voter)) candidate.votes.set(voter, isGranted);
  countVotes(core, candidate);
}

/** Ends the campaign if its outcome is decided. Called after every vote and every configuration change. */
export function countVotes(core: Core, candidate: CandidateState): void {
  const result = voteResult(core.configuration, candidate.votes);
  if (result === 'Lost') loseElection(core, 'Rejected');
  if (result !== 'Won') return;
  if (candidate.role === 'PreCandidate') startElection(core, candidate.reason);
  else becomeLeader(core);
}
