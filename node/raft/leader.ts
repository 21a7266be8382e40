/** The leader's duties: track follower progress, commit entries, and run CheckQuorum (paper sections 5.3 and 5.4). */
import { acknowledgeNotice } from './commit-notice.ts';
import type { Core, LeaderState } from './core.ts';
import { invariant } from './invariant.ts';
import { finishTransferIfCaughtUp, nominateSuccessor, tickTransfer } from './leadership-transfer.ts';
import type { Progress } from './progress.ts';
import { committedIndex, hasQuorum } from './quorum.ts';
import { confirmReads } from './reads.ts';
import { broadcastHeartbeat } from './replication.ts';
import { stepDown } from './transitions.ts';
import type { AppendResponse, HeartbeatResponse, MemberId } from './types.ts';

export function tickLeader(core: Core, leader: LeaderState): void {
  if (core.isDiskStalled) {
    nominateSuccessor(core, leader);
    stepDown(core, leader, 'DiskStalled');
    return;
  }
  // If no other voter can take over, stepping down would not help.
  if (core.isStateStalled && nominateSuccessor(core, leader)) {
    stepDown(core, leader, 'StateStalled');
    return;
  }
  core.electionElapsed++;
  if (core.electionElapsed >= core.options.electionTicks) {
    core.electionElapsed = 0;
    if (!checkQuorum(core, leader)) {
      stepDown(core, leader, 'NoQuorum');
      return;
    }
  }
  tickTransfer(core, leader);
  leader.heartbeatElapsed++;
  if (leader.heartbeatElapsed >= core.options.heartbeatTicks) {
    leader.heartbeatElapsed = 0;
    broadcastHeartbeat(core, leader);
  }
}

export function handleAppendResponse(core: Core, leader: LeaderState, response: AppendResponse): void {
  const peer = leader.peers.get(response.from);
  if (peer === undefined) return;
  peer.isRecentlyActive = true;
  if (response.rejected) handleRefusal(core, peer, response);
  else handleAcknowledgement(core, leader, peer, acknowledgedIndex(core, response));
}

export function handleHeartbeatResponse(core: Core, leader: LeaderState, response: HeartbeatResponse): void {
  const peer = leader.peers.get(response.from);
  if (peer === undefined) return;
  peer.isRecentlyActive = true;
  if (peer.isHeartbeatOut) {
    // The peer is reachable, so an outstanding request or its response may have been lost.
    peer.isHeartbeatOut = false;
    peer.suspectLoss(core.log.lastIndex);
    // TimeoutNow may also have been lost, or may have arrived before the peer applied its promotion to voter.
    finishTransferIfCaughtUp(core, leader, peer);
  }
  acknowledgeNotice(peer, response.readCounter);
  if (response.readCounter <= peer.readCounter) return;
  peer.readCounter = response.readCounter;
  confirmReads(core, leader);
}

/**
 * Advances the commit index as far as a quorum has acknowledged. Called after every acknowledgement, including the
 * local disk's, and after every configuration change.
 */
export function commitIfQuorum(core: Core, leader: LeaderState): void {
  const { log, configuration } = core;
  const acknowledged = (voter: MemberId): number =>
    voter === core.id ? log.durableIndex : (leader.peers.get(voter)?.match ?? 0);
  const index = committedIndex(configuration, acknowledged);
  // Entries from earlier terms commit only through an entry of the current term (section 5.4.2, figure 8).
  if (index <= log.committed || log.termAt(index) !== core.term) return;
  // Cross-check with an independent count, because a bug here loses data (openraft#1802).
  invariant(
    configuration.voters.length > 0 && hasQuorum(configuration, (voter) => acknowledged(voter) >= index),
    () => `commit ${index} is not backed by a quorum of ${JSON.stringify(configuration)}`,
  );
  // `uncommittedBytes` counts only this term's proposals, not earlier leaders' entries or our initial empty entry.
  leader.uncommittedBytes -= log.sizeBytes(Math.max(log.committed, leader.firstIndex), index);
  log.commitTo(index);
}

/** Two logs that share an entry also share all earlier ones (section 5.3), so a hint that matches counts as acknowledged. */
function acknowledgedIndex({ log }: Core, { index, hintIndex, hintTerm }: AppendResponse): number {
  return hintIndex > index && log.matches(hintIndex, hintTerm) ? hintIndex : index;
}

function handleAcknowledgement(core: Core, leader: LeaderState, peer: Progress, index: number): void {
  invariant(
    index <= core.log.lastIndex,
    () => `member ${peer.id} acknowledges ${index}, but our log ends at ${core.log.lastIndex}`,
  );
  const hasAdvanced = peer.acknowledge(index);
  if (!hasAdvanced && !(peer.state === 'Probe' && index === peer.match)) return;
  if (peer.state === 'Replicate') peer.inflights.freeThrough(index);
  else if (peer.state === 'Probe') peer.becomeReplicate();
  else if (peer.match >= core.log.base.index) peer.becomeReplicate(); // caught up enough to continue from our log
  if (hasAdvanced) commitIfQuorum(core, leader);
  finishTransferIfCaughtUp(core, leader, peer);
}

/**
 * Moves the follower's next index back to where the logs may match. The follower reports the highest index that might
 * match, and its term there. The leader's entries with a higher term cannot match, so each probe skips a whole term.
 */
function handleRefusal(core: Core, peer: Progress, response: AppendResponse): void {
  const { hintIndex, hintTerm } = response;
  const candidate = hintTerm === 0 ? hintIndex : core.log.conflictHint(hintIndex, hintTerm).index;
  peer.refuse(response.index, candidate);
}

/**
 * Whether a quorum has been active since the last check. A leader that cannot reach a quorum for an election timeout
 * steps down (section 6.2).
 */
function checkQuorum(core: Core, leader: LeaderState): boolean {
  const isActive = hasQuorum(
    core.configuration,
    (voter) => voter === core.id || (leader.peers.get(voter)?.isRecentlyActive ?? false),
  );
  for (const peer of leader.peers.values()) peer.beginPeriod();
  return isActive;
}
