/** Handles the leader's messages on a follower or learner (paper figure 2, AppendEntries; section 7). */

import { isBacklogged } from './apply-backlog.ts';
import { recordLeaderCommit } from './commit-notice.ts';
import { isMember } from './configuration.ts';
import type { Core, FollowerState } from './core.ts';
import { HistoryDiverged } from './invariant.ts';
import { loseLeader } from './transitions.ts';
import {
  type AppendRequest,
  type Heartbeat,
  type InstallSnapshot,
  type MemberId,
  NO_MEMBER,
  type Position,
} from './types.ts';

export function handleAppendRequest(core: Core, request: AppendRequest): void {
  const { log } = core;
  const { from, previousIndex, previousTerm, entries } = request;
  if (contradictsCommitted(core, request)) return;
  recordLeaderCommit(core, request.commit);
  const lastNew = previousIndex + entries.length;
  // Committed entries never change, so a stale message adds nothing. Its entries were compared above, unless this log
  // has truncated them. The leader must then compare this log's base instead, or it could repeat its probe forever.
  if (previousIndex < log.committed) {
    if (lastNew < log.base.index) acknowledgeCommitted(core, from, request.commit, log.base);
    else acknowledgeCommitted(core, from, Math.max(request.commit, lastNew));
    return;
  }
  if (!log.matches(previousIndex, previousTerm)) {
    refuse(core, request);
    return;
  }
  log.overwrite(entries);
  // An empty append that only advances the commit index needs no immediate response, which would wake the leader
  // needlessly. Defer the acknowledgement until the next acknowledgement or tick. It cannot be dropped, because an
  // earlier acknowledgement may have been lost.
  const isDeferred = entries.length === 0 && request.commit > log.committed;
  // Commit no further than the new entries: later local entries may conflict with the leader's log (figure 2,
  // AppendEntries 5).
  log.commitTo(Math.min(request.commit, lastNew));
  if (isDeferred && core.state.role === 'Follower') deferAcknowledgement(core.state, lastNew);
  else acknowledge(core, from, lastNew);
}

/**
 * Whether the request contradicts an entry that this member has committed. Such a request must not be acknowledged.
 *
 * @throws HistoryDiverged if the leader has committed its entry too, which means that disks were rolled back to different
 * points in time. This member would otherwise serve keys that the cluster does not have.
 */
function contradictsCommitted({ log }: Core, { previousIndex, previousTerm, entries, commit }: AppendRequest): boolean {
  if (previousIndex > log.committed) return false;
  const index = Math.min(log.committed, previousIndex + entries.length);
  const theirs = index === previousIndex ? previousTerm : entries[index - previousIndex - 1]!.term;
  const own = log.termAt(index) ?? theirs;
  if (own === theirs) return false;
  if (index > commit) return true;
  throw new HistoryDiverged(
    `this member committed entry ${index} of term ${own}, but the leader committed one of term ${theirs}: ` +
      'acknowledged entries were lost on other members',
  );
}

export function sendDeferredAcknowledgement(core: Core, state: FollowerState): void {
  if (isBacklogged(core)) return;
  if (state.deferredAcknowledgement > 0 && state.leader !== NO_MEMBER)
    acknowledge(core, state.leader, state.deferredAcknowledgement);
  state.deferredAcknowledgement = 0;
}

export function handleHeartbeat(core: Core, heartbeat: Heartbeat): void {
  const { log, outbox } = core;
  log.commitTo(heartbeat.commit);
  recordLeaderCommit(core, heartbeat.commit);
  // The leader treats the response as proof that this member has persisted the commit of a configuration, so the
  // response must wait for that write (commit-notice.ts).
  const isKnown = log.lastCommittedConfiguration <= core.durableHardState.commit;
  (isKnown ? outbox.messages : outbox.replies).push({
    kind: 'HeartbeatResponse',
    from: core.id,
    to: heartbeat.from,
    term: core.term,
    readCounter: heartbeat.readCounter,
  });
}

/** Resets the log to a fully received and verified snapshot, if the snapshot is still needed. */
export function handleInstallSnapshot(core: Core, { from, snapshot }: InstallSnapshot): void {
  const { log } = core;
  if (snapshot.index <= log.committed || !isMember(snapshot.configuration, core.id)) {
    // A snapshot that does not list this member was taken before the member was added. Installing it would look like a
    // removal.
    acknowledgeCommitted(core, from, snapshot.index);
    return;
  }
  if (log.matches(snapshot.index, snapshot.term)) {
    log.commitTo(snapshot.index);
    acknowledge(core, from, snapshot.index);
    return;
  }
  log.restore(snapshot);
  recordLeaderCommit(core, snapshot.index);
  core.configuration = snapshot.configuration;
  core.configuredThrough = snapshot.index;
  acknowledge(core, from, snapshot.index);
}

/**
 * Notifies a leader of an earlier term that its term is over. Otherwise this member could never rejoin: it would keep
 * ignoring that leader, and the leader's followers would never vote for this member. The response acknowledges nothing,
 * so it is harmless if the receiver has since won the current term.
 */
export function notifyStaleLeader(core: Core, leader: MemberId): void {
  sendLivenessResponse(core, leader);
}

/**
 * Records that part of a message from the leader has arrived. Heartbeats are queued behind that message. Without any
 * response, the leader would consider this member inactive, and step down if it needs this member for a quorum. One
 * response per tick is enough.
 */
export function handlePartialMessage(core: Core, leader: MemberId): void {
  if (core.electionElapsed > 0) sendLivenessResponse(core, leader);
  core.electionElapsed = 0;
}

/** Sends an unsolicited heartbeat response, which confirms no read. */
function sendLivenessResponse(core: Core, to: MemberId): void {
  core.outbox.messages.push({ kind: 'HeartbeatResponse', from: core.id, to, term: core.term, readCounter: 0 });
}

/**
 * Forgets the leader after its connection broke without a clean shutdown. A late report about a previous leader is
 * ignored.
 */
export function forgetLeader(core: Core, leader: MemberId): void {
  if (core.state.role === 'Follower' && leader !== NO_MEMBER && core.state.leader === leader) loseLeader(core);
}

function deferAcknowledgement(state: FollowerState, index: number): void {
  state.deferredAcknowledgement = Math.max(state.deferredAcknowledgement, index);
}

/**
 * Acknowledges the committed entries that the leader has proved to have too. It may lack the others: a vote message can
 * report a commit of a later term without raising this member's term (election.ts).
 */
function acknowledgeCommitted(core: Core, to: MemberId, verifiedIndex: number, hint?: Position): void {
  acknowledge(core, to, Math.min(core.log.committed, verifiedIndex), hint);
}

/**
 * Acknowledges the log through `index`. The response is sent once all accepted entries are durable, and is deferred
 * while the apply backlog is too large.
 */
function acknowledge(core: Core, to: MemberId, index: number, hint?: Position): void {
  const { state } = core;
  if (state.role === 'Follower') {
    if (isBacklogged(core)) {
      deferAcknowledgement(state, index);
      return;
    }
    if (state.deferredAcknowledgement <= index) state.deferredAcknowledgement = 0;
  }
  core.outbox.replies.push({
    kind: 'AppendResponse',
    from: core.id,
    to,
    term: core.term,
    index,
    rejected: false,
    hintIndex: hint?.index ?? 0,
    hintTerm: hint?.term ?? 0,
  });
}

/** Rejects an append. The hint skips the local entries with a term above `previousTerm`, because they cannot match. */
function refuse(core: Core, { from, previousIndex, previousTerm }: AppendRequest): void {
  const { log } = core;
  const hint = log.conflictHint(Math.min(previousIndex, log.lastIndex), previousTerm);
  core.outbox.replies.push({
    kind: 'AppendResponse',
    from: core.id,
    to: from,
    term: core.term,
    index: previousIndex,
    rejected: true,
    hintIndex: hint.index,
    hintTerm: hint.term,
  });
}
