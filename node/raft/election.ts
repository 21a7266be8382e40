/**
 * Campaigns and votes (paper section 5.2, thesis sections 3.4, 3.6.1, 4.2.3 and 9.6).
 *
 * A campaign asks for pre-votes first; only when a quorum would vote for us does the term rise. A transfer skips that:
 * the leader itself wants it.
 */
import { commitKnownTo } from './commit-notice.ts';
import { votersOf } from './configuration.ts';
import type { CandidateState, Core } from './core.ts';
import { voteResult } from './quorum.ts';
import { becomeCandidate, becomeLeader, becomePreCandidate, loseElection } from './transitions.ts';
import {
  type ElectionReason,
  type MemberId,
  NO_MEMBER,
  type ToldCommit,
  type VoteRequest,
  type VoteResponse,
} from './types.ts';

/** Starts a campaign if this member may; a repeated wish while one is under way only asks the silent voters again. */
export function campaign(core: Core, reason: ElectionReason): void {
  if (core.state.role === 'Leader' || !core.isPromotable) return;
  if (core.state.role !== 'Follower') {
    askAgain(core, core.state);
    return;
  }
  preCampaign(core, reason);
}

/** Ends a campaign that was not won in time and begins the next one, which has another random timeout. */
export function campaignTimedOut(core: Core): void {
  loseElection(core, 'TimedOut');
  if (core.isPromotable) preCampaign(core, 'Timeout');
}

/** Campaigns at once, without pre-votes, because the leader has chosen this member as its successor (section 3.10). */
export function campaignForTransfer(core: Core): void {
  if (!core.isPromotable) return;
  core.outbox.events.push({ kind: 'ElectionStarted', term: core.term + 1, reason: 'Transfer' });
  startElection(core, 'Transfer');
}

/**
 * Asks the voters that have not answered once more. Requests and answers get lost, and a peer may have refused only
 * because it had not noticed the leader's death yet: without this the candidate would wait a whole election timeout.
 */
export function askAgain(core: Core, candidate: CandidateState): void {
  if (candidate.role === 'Candidate' && !candidate.votes.has(core.id)) return; // our own vote is not durable yet
  for (const voter of votersOf(core.configuration)) {
    if (!candidate.votes.has(voter)) core.outbox.messages.push(voteRequest(core, candidate, voter));
  }
}

/** Called when a hard state became durable: only now does our own vote count (etcd-io/etcd#14370). */
export function countOwnVote(core: Core): void {
  const { state, durableHardState } = core;
  if (state.role !== 'Candidate' || state.votes.has(core.id)) return;
  if (durableHardState.term !== core.term || durableHardState.vote !== core.id) return;
  recordVote(core, state, core.id, true);
}

export function handleVoteRequest(core: Core, request: VoteRequest): void {
  // The answer to a pre-vote carries the term that was asked for, else the asker would take it for an old one. A
  // rejection carries ours, so that a candidate of the past catches up (canonical/raft#279).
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
 * A learner answers too: whoever asks it believes it to be a voter, and it may be one whose promotion it has not
 * applied yet. Were it silent, the voters that promoted it could not elect anyone once their leader dies. A candidate
 * that knows it as a learner never asks it, nor counts its vote.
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
 * Whether this pre-candidate gives up in favour of the one that asks. When a leader's connections break, or all members
 * start, they ask at nearly the same time. Two that get each other's pre-votes would both become candidates, split the
 * votes and wait an election timeout: so one of them steps back. It does not after a timeout: a candidate whose answers
 * never arrive could then hold the other back for ever.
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
 * The requests leave only when term and vote are durable: after a crash this term can then not be campaigned in a second
 * time, with a shorter log, by the votes given to the first.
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

function knownCommit(core: Core): ToldCommit {
  const { committed } = core.log;
  return { index: committed, term: core.log.termAt(committed) as number };
}

/**
 * Votes tell what is committed, because a configuration is not in use before that is known (tikv/raft-rs#411). A member
 * that was removed and knows it does not campaign; with the longest log it refuses its vote to the others too, and they
 * would need that vote for as long as they do not know of the removal.
 *
 * Safe in any term and configuration: what is committed stays so, and a log with the entry of this index and term has all
 * entries before it too. A leader has no use for it: it commits by counting.
 */
function learnCommit(core: Core, from: MemberId, told: ToldCommit): void {
  if (told === null || core.state.role === 'Leader' || !core.log.matches(told.index, told.term)) return;
  core.log.commitTo(told.index);
  commitKnownTo(core, from, told.index);
}

/** Counts a voter's first answer; later ones change nothing. */
function recordVote(core: Core, candidate: CandidateState, voter: MemberId, isGranted: boolean): void {
  if (!candidate.votes.has(voter)) candidate.votes.set(voter, isGranted);
  countVotes(core, candidate);
}

/** Decides the campaign if it can be decided. Called after every vote and after every change of who counts. */
export function countVotes(core: Core, candidate: CandidateState): void {
  const result = voteResult(core.configuration, candidate.votes);
  if (result === 'Lost') loseElection(core, 'Rejected');
  if (result !== 'Won') return;
  if (candidate.role === 'PreCandidate') startElection(core, candidate.reason);
  else becomeLeader(core);
}
