/**
 * Log replication from the leader. Messages are built once per Raft loop iteration, in `Raft.takeOutput`, so each peer
 * gets the iteration's proposals and the latest commit index in one message.
 */
import { isNoticeDue } from './commit-notice.ts';
import type { Core, LeaderState } from './core.ts';
import { totalSizeBytes } from './entry-size.ts';
import type { Progress } from './progress.ts';
import type { Entry, MemberId } from './types.ts';

/**
 * Sends every follower the entries and the commit index that it lacks.
 * @param mayHoldCommit whether a new commit index may be deferred until there are entries to send. It is never deferred
 * if a request is known to be waiting for it.
 */
export function replicate(core: Core, leader: LeaderState, mayHoldCommit: boolean): void {
  leader.isCommitHeld = false;
  for (const peer of leader.peers.values()) {
    if (peer.state === 'Probe') probe(core, peer);
    else if (peer.state === 'Replicate') pipeline(core, leader, peer, mayHoldCommit);
  }
}

/** Records that requests on `member` are waiting for `index` to commit, so that the commit is sent without delay. */
export function awaitCommit(core: Core, member: MemberId, index: number): void {
  const peer = core.state.role === 'Leader' ? core.state.peers.get(member) : undefined;
  if (peer !== undefined) peer.awaitedCommit = Math.max(peer.awaitedCommit, index);
}

export function sendHeartbeat(core: Core, leader: LeaderState, to: MemberId): void {
  const peer = leader.peers.get(to);
  if (peer === undefined) return;
  // Cap the commit index at `match`, because the rest of the follower's log may conflict with ours.
  const commit = Math.min(peer.match, core.log.committed);
  if (isNoticeDue(core, peer)) peer.notice = { counter: ++core.readCounter, commit };
  core.outbox.messages.push({
    kind: 'Heartbeat',
    from: core.id,
    to,
    term: core.term,
    commit,
    readCounter: core.readCounter,
  });
  peer.sentCommit = Math.max(peer.sentCommit, commit);
}

/**
 * Immediately tells followers of a committed configuration, which the leader cannot apply until enough of them know.
 */
export function sendCommitNotices(core: Core, leader: LeaderState): void {
  for (const peer of leader.peers.values()) if (isNoticeDue(core, peer)) sendHeartbeat(core, leader, peer.id);
}

export function broadcastHeartbeat(core: Core, leader: LeaderState): void {
  for (const peer of leader.peers.values()) {
    sendHeartbeat(core, leader, peer.id);
    peer.isHeartbeatOut = true;
  }
}

/**
 * Resends everything that a broken connection may have lost: entries, read confirmation heartbeats and the commit
 * index.
 */
export function resendAfterReconnect(core: Core, leader: LeaderState, to: MemberId): void {
  leader.peers.get(to)?.suspectLoss(core.log.lastIndex);
  sendHeartbeat(core, leader, to);
}

/**
 * The size limit of a probe. An unanswered probe is resent after every periodic heartbeat. Heartbeats overtake large
 * messages, so on a slow link, large probes would be resent before they arrive and would saturate the link.
 */
const MAX_PROBE_BYTES = 64 * 1024;

function probe(core: Core, peer: Progress): void {
  if (peer.isPaused || needsSnapshot(core, peer)) return;
  const entries = core.log.slice(peer.next, Math.min(core.options.maxEntriesBytesPerMessage, MAX_PROBE_BYTES));
  send(core, peer, totalSizeBytes(entries) > MAX_PROBE_BYTES ? NO_ENTRIES : entries);
  peer.isPaused = true;
}

function pipeline(core: Core, leader: LeaderState, peer: Progress, mayHoldCommit: boolean): void {
  if (needsSnapshot(core, peer)) return;
  const { log } = core;
  let hasSent = false;
  while (peer.next <= log.lastIndex && !peer.inflights.isFull) {
    const entries = log.slice(peer.next, core.options.maxEntriesBytesPerMessage);
    send(core, peer, entries);
    peer.next += entries.length;
    peer.inflights.add(peer.next - 1, totalSizeBytes(entries));
    hasSent = true;
  }
  if (hasSent) return;
  const isCommitDue = peer.isCommitDue(log.committed);
  if (peer.isNudgeDue || (isCommitDue && (!mayHoldCommit || peer.isCommitAwaited))) send(core, peer, NO_ENTRIES);
  else if (isCommitDue) leader.isCommitHeld = true;
}

const NO_ENTRIES: readonly Entry[] = [];

function send(core: Core, peer: Progress, entries: readonly Entry[]): void {
  const { log } = core;
  const previousIndex = peer.next - 1;
  core.outbox.messages.push({
    kind: 'AppendRequest',
    from: core.id,
    to: peer.id,
    term: core.term,
    previousIndex,
    previousTerm: log.termAt(previousIndex) as number,
    entries,
    commit: log.committed,
  });
  peer.sentCommit = log.committed;
  peer.isNudgeDue = false;
}

/**
 * Requests a snapshot (`Output.snapshotsNeeded`) if the entries that the peer needs were truncated. It asks only once,
 * and only if the peer is active.
 */
function needsSnapshot(core: Core, peer: Progress): boolean {
  if (peer.next > core.log.base.index) return false;
  if (peer.isRecentlyActive) {
    peer.becomeSnapshot();
    core.outbox.snapshotsNeeded.push(peer.id);
  }
  return true;
}
