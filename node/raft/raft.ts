/**
 * The Raft core of one member (Ongaro and Ousterhout 2014; Ongaro's thesis; semantics of etcd-io/raft with asynchronous
 * storage writes). It does no I/O, reads no clock, and uses only the injected random source. The Raft loop
 * (node/server/replica/raft-loop.ts) calls its methods, and `takeOutput` returns the resulting work.
 */

import { applyConfiguration } from './apply-configuration.ts';
import { isWithholding } from './commit-notice.ts';
import { Core, type FollowerState } from './core.ts';
import {
  campaign,
  campaignForTransfer,
  campaignTimedOut,
  countOwnVote,
  handleVoteRequest,
  handleVoteResponse,
  retryVoteRequests,
} from './election.ts';
import {
  forgetLeader,
  handleAppendRequest,
  handleHeartbeat,
  handleInstallSnapshot,
  handlePartialMessage,
  notifyStaleLeader,
  sendDeferredAcknowledgement,
} from './follower.ts';
import { invariant } from './invariant.ts';
import { commitIfQuorum, handleAppendResponse, handleHeartbeatResponse, tickLeader } from './leader.ts';
import { startTransfer } from './leadership-transfer.ts';
import { hasCommittedInTerm, leaveJointIfDue, propose, proposeConfiguration } from './proposals.ts';
import { addRead, forwardReads, handleReadIndexRequest, handleReadIndexResponse, startReadRound } from './reads.ts';
import { awaitCommit, replicate, resendAfterReconnect, sendCommitNotices } from './replication.ts';
import { adoptTerm, followLeader, loseLeader } from './transitions.ts';
import type {
  AppendToken,
  AppendToLog,
  Configuration,
  ElectionReason,
  Entry,
  MemberId,
  Message,
  Output,
  Proposed,
  RaftCore,
  RaftOptions,
  RaftStatus,
  RestoredState,
  Role,
} from './types.ts';
import { NO_MEMBER } from './types.ts';

export class Raft implements RaftCore {
  readonly #core: Core;

  /** @throws InvariantBroken if the options or the restored state are inconsistent */
  constructor(options: RaftOptions, restored: RestoredState) {
    this.#core = new Core(options, restored);
  }

  get role(): Role {
    return this.#core.state.role;
  }

  get term(): number {
    return this.#core.term;
  }

  get leader(): MemberId {
    return this.#core.leader;
  }

  step(message: Message): void {
    const core = this.#core;
    invariant(message.to === core.id, () => `${message.kind} for member ${message.to} reached member ${core.id}`);
    if (message.term < core.term) stepOldTerm(core, message);
    else {
      if (message.term > core.term && !stepNewTerm(core, message)) return;
      stepSameTerm(core, message);
    }
  }

  tick(isStateStalled = false): boolean {
    const core = this.#core;
    core.isStateStalled = isStateStalled;
    if (core.log.hasWritesInFlight) core.diskStalledTicks++;
    const { state } = core;
    if (state.role === 'Leader') tickLeader(core, state);
    else {
      core.electionElapsed++;
      if (state.role === 'Follower') tickFollower(core, state);
      else if (core.electionElapsed >= core.electionTimeout) campaignTimedOut(core);
      else if (core.electionElapsed % core.options.heartbeatTicks === 0) retryVoteRequests(core, state);
    }
    return !core.outbox.isEmpty;
  }

  reportPartialMessage(from: MemberId): void {
    const core = this.#core;
    const { state } = core;
    if (state.role === 'Leader') {
      const peer = state.peers.get(from);
      if (peer !== undefined) peer.isRecentlyActive = true;
    } else if (core.leader === from) handlePartialMessage(core, from);
  }

  propose(data: readonly Uint8Array[]): Proposed {
    return propose(this.#core, data);
  }

  proposeConfiguration(data: Uint8Array): Proposed {
    return proposeConfiguration(this.#core, data);
  }

  applyConfiguration(index: number, configuration: Configuration): void {
    applyConfiguration(this.#core, index, configuration);
  }

  readIndex(requestId: number): void {
    addRead(this.#core, requestId);
  }

  limitReadRounds(count: number): void {
    const { state } = this.#core;
    if (state.role === 'Leader') state.reads.maxInFlight = count;
  }

  transferLeadership(to: MemberId): boolean {
    const { state } = this.#core;
    return state.role === 'Leader' && startTransfer(this.#core, state, to);
  }

  forgetLeader(leader: MemberId): void {
    forgetLeader(this.#core, leader);
  }

  campaign(reason: Exclude<ElectionReason, 'Transfer'>): void {
    campaign(this.#core, reason);
  }

  reportUnreachable(peer: MemberId): void {
    const { state } = this.#core;
    if (state.role !== 'Leader') return;
    const progress = state.peers.get(peer);
    if (progress?.state !== 'Replicate') return;
    // Pipelined messages to the peer are probably lost. Pause until a heartbeat response shows that the peer is
    // reachable again.
    progress.becomeProbe();
    progress.isPaused = true;
  }

  reportReachable(peer: MemberId): void {
    const core = this.#core;
    const { state } = core;
    if (state.role === 'Leader') resendAfterReconnect(core, state, peer);
    else if (state.role !== 'Follower') retryVoteRequests(core, state);
  }

  reportSnapshot(peer: MemberId, outcome: 'Installed' | 'Failed'): void {
    const { state, log } = this.#core;
    if (state.role !== 'Leader') return;
    const progress = state.peers.get(peer);
    if (progress?.state !== 'Snapshot') return; // the follower acknowledged the snapshot before this report
    progress.becomeProbeAfter(outcome === 'Installed' ? log.base.index : 0);
  }

  appended(token: AppendToken): void {
    const core = this.#core;
    core.diskStalledTicks = 0;
    core.durableHardState = core.log.finishWrite(token) ?? core.durableHardState;
    countOwnVote(core);
    if (core.state.role === 'Leader') commitIfQuorum(core, core.state);
  }

  appliedTo(index: number): void {
    this.#core.log.appliedTo(index);
  }

  compact(index: number): void {
    this.#core.log.compact(index);
  }

  entriesFrom(index: number, maxBytes: number): readonly Entry[] {
    const { log } = this.#core;
    return index > log.lastIndex ? [] : log.slice(Math.max(index, log.firstIndex), maxBytes);
  }

  awaitCommit(member: MemberId): void {
    awaitCommit(this.#core, member, this.#core.log.lastIndex);
  }

  get isCommitHeld(): boolean {
    const { state } = this.#core;
    return state.role === 'Leader' && state.isCommitHeld;
  }

  takeOutput(mayHoldCommit = false): Output | null {
    const core = this.#core;
    const { state, outbox } = core;
    if (state.role === 'Leader') {
      leaveJointIfDue(core, state);
      startReadRound(core, state);
      sendCommitNotices(core, state);
      replicate(core, state, mayHoldCommit);
    } else if (state.role === 'Follower') forwardReads(core, state);
    const append = takeAppend(core);
    const committed = isWithholding(core) ? [] : core.log.takeCommitted();
    if (append === null && committed.length === 0 && outbox.isEmpty) return null;
    return {
      messages: outbox.messages.take(),
      append,
      committed,
      reads: outbox.reads.take(),
      droppedReads: outbox.droppedReads.take(),
      snapshotsNeeded: outbox.snapshotsNeeded.take(),
      events: outbox.events.take(),
    };
  }

  status(): RaftStatus {
    const core = this.#core;
    const { log, state } = core;
    const leader = state.role === 'Leader' ? state : null;
    return {
      id: core.id,
      role: state.role,
      term: core.term,
      vote: core.vote,
      leader: core.leader,
      commit: log.committed,
      applied: log.applied,
      firstIndex: log.firstIndex,
      lastIndex: log.lastIndex,
      lastTerm: log.lastTerm,
      durableIndex: log.durableIndex,
      configuration: core.configuration,
      transferee: leader?.transfer?.to ?? NO_MEMBER,
      hasCommittedInTerm: leader !== null && hasCommittedInTerm(core, leader),
      peers: [...(leader?.peers.values() ?? [])].map((peer) => ({
        id: peer.id,
        match: peer.match,
        next: peer.next,
        state: peer.state,
        isLearner: peer.isLearner,
        isRecentlyActive: peer.isPresent(core.isEarlyInPeriod),
      })),
    };
  }
}

function tickFollower(core: Core, state: FollowerState): void {
  sendDeferredAcknowledgement(core, state);
  for (const requestId of state.reads.expire(core.options.electionTicks)) core.outbox.droppedReads.push(requestId);
  if (core.electionElapsed < core.electionTimeout) return;
  if (core.isPromotable) campaign(core, 'Timeout');
  else loseLeader(core);
}

/**
 * Adopts a message's higher term and becomes a follower, with three exceptions. Returns false if the message must be
 * ignored.
 */
function stepNewTerm(core: Core, message: Message): boolean {
  switch (message.kind) {
    case 'VoteRequest':
      // Ignore vote requests while the leader's lease holds (section 4.2.3), except for a leadership transfer.
      if (!message.isTransfer && isInLeaderLease(core)) return false;
      // A pre-vote changes neither the term nor the vote.
      if (!message.isPreVote) adoptTerm(core, message.term, NO_MEMBER, message.from);
      return true;
    case 'VoteResponse':
      // A granted pre-vote carries the requested term, which no member has entered yet.
      if (!(message.isPreVote && message.granted)) adoptTerm(core, message.term, NO_MEMBER, message.from);
      return true;
    case 'AppendRequest':
    case 'Heartbeat':
    case 'InstallSnapshot':
      adoptTerm(core, message.term, message.from, message.from);
      return true;
    default:
      adoptTerm(core, message.term, NO_MEMBER, message.from);
      return true;
  }
}

function stepSameTerm(core: Core, message: Message): void {
  const { state } = core;
  switch (message.kind) {
    case 'VoteRequest':
      handleVoteRequest(core, message);
      break;
    case 'VoteResponse':
      handleVoteResponse(core, message);
      break;
    case 'AppendRequest':
      followLeader(core, message.from);
      handleAppendRequest(core, message);
      break;
    case 'Heartbeat':
      followLeader(core, message.from);
      handleHeartbeat(core, message);
      break;
    case 'InstallSnapshot':
      followLeader(core, message.from);
      handleInstallSnapshot(core, message);
      break;
    case 'AppendResponse':
      if (state.role === 'Leader') handleAppendResponse(core, state, message);
      break;
    case 'HeartbeatResponse':
      if (state.role === 'Leader') handleHeartbeatResponse(core, state, message);
      break;
    case 'ReadIndexRequest':
      if (state.role === 'Leader') handleReadIndexRequest(core, state, message);
      break;
    case 'ReadIndexResponse':
      handleReadIndexResponse(core, message);
      break;
    case 'TimeoutNow':
      if (state.role === 'Follower') campaignForTransfer(core);
      break;
  }
}

function stepOldTerm(core: Core, message: Message): void {
  if (message.kind === 'AppendRequest' || message.kind === 'Heartbeat') notifyStaleLeader(core, message.from);
  // The pre-candidate is behind and must learn the term, or it retries forever (canonical/raft#279).
  else if (message.kind === 'VoteRequest' && message.isPreVote) handleVoteRequest(core, message);
}

function isInLeaderLease(core: Core): boolean {
  if (core.state.role === 'Leader') return true;
  return core.leader !== NO_MEMBER && core.electionElapsed < core.options.electionTicks;
}

/**
 * Builds the next batch for storage. A new commit index alone causes no write, because it can be learned again after a
 * crash. The exception is an index that commits a configuration (commit-notice.ts). Replies that have no write to wait
 * for are sent with the other messages.
 */
function takeAppend(core: Core): AppendToLog | null {
  const { log, outbox } = core;
  const written = core.writtenHardState;
  const commit = isWithholding(core) ? Math.max(written.commit, log.applying) : log.committed;
  const isConfigurationNew =
    log.lastCommittedConfiguration > written.commit && log.lastCommittedConfiguration <= commit;
  const isHardStateDue = core.term !== written.term || core.vote !== written.vote || isConfigurationNew;
  const isWriteDue = isHardStateDue || log.hasUnwritten;
  if (!isWriteDue && !log.hasWritesInFlight) {
    for (const reply of outbox.replies.take()) outbox.messages.push(reply);
    return null;
  }
  if (!isWriteDue && outbox.replies.isEmpty) return null;
  let hardState = null;
  if (isWriteDue && (isHardStateDue || commit !== written.commit)) {
    hardState = { term: core.term, vote: core.vote, commit };
    core.writtenHardState = hardState;
  }
  const { entries, snapshot, token } = log.startWrite(hardState);
  return { hardState, entries, snapshot, replies: outbox.replies.take(), token };
}
