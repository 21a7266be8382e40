/** Linearizable reads on any member (thesis section 6.4). The leader confirms them; followers forward them to it. */
import { isWithholding } from './commit-notice.ts';
import { votersOf } from './configuration.ts';
import type { Core, FollowerState, LeaderState } from './core.ts';
import { hasCommittedInTerm } from './proposals.ts';
import { hasQuorum } from './quorum.ts';
import type { Read, ReadRound } from './read-index.ts';
import { awaitCommit, sendHeartbeat } from './replication.ts';
import { NO_MEMBER, type ReadIndexRequest, type ReadIndexResponse } from './types.ts';

export function addRead(core: Core, requestId: number): void {
  const { state } = core;
  if (state.role === 'Leader') state.reads.add({ from: core.id, requestId });
  else if (state.role === 'Follower' && state.leader !== NO_MEMBER) state.reads.add(requestId);
  else core.outbox.droppedReads.push(requestId);
}

/**
 * A request of this term proves what a heartbeat response would: its sender was still in the term after its reads
 * began. If the sender and the leader are a quorum, those reads need no round. The request may have been delayed, so it
 * proves nothing about any other read.
 */
export function handleReadIndexRequest(core: Core, leader: LeaderState, request: ReadIndexRequest): void {
  const isConfirmed = hasQuorum(core.configuration, (voter) => voter === core.id || voter === request.from);
  if (isConfirmed && mayServeReads(core, leader)) respond(core, request, core.log.committed);
  else leader.reads.add(request);
}

/**
 * Whether the commit index can serve as a read index. It may be too low until this leader has committed in its term
 * (etcd-io/etcd#7331). Reads also wait while too few members know that a configuration is committed. Otherwise a client
 * could read a member's removal from a follower and destroy that member while its vote is still needed.
 */
function mayServeReads(core: Core, leader: LeaderState): boolean {
  return hasCommittedInTerm(core, leader) && !isWithholding(core);
}

/** Starts a confirmation round for the waiting reads, unless too many are in progress. */
export function startReadRound(core: Core, leader: LeaderState): void {
  if (!leader.reads.isRoundDue || !mayServeReads(core, leader)) return;
  core.readCounter++;
  leader.reads.start(core.readCounter, core.log.committed);
  confirmReads(core, leader);
  if (leader.reads.oldest === undefined) return; // a single voter needs no confirmation
  for (const voter of votersOf(core.configuration)) sendHeartbeat(core, leader, voter);
}

/** Completes each round once a quorum has responded to its heartbeats. Learners do not count. */
export function confirmReads(core: Core, leader: LeaderState): void {
  const { reads } = leader;
  for (let round = reads.oldest; round !== undefined && isRoundConfirmed(core, leader, round); round = reads.oldest) {
    reads.finishOldest();
    for (const read of round.reads) respond(core, read, round.index);
  }
}

function isRoundConfirmed(core: Core, leader: LeaderState, round: ReadRound): boolean {
  return hasQuorum(
    core.configuration,
    (voter) => voter === core.id || (leader.peers.get(voter)?.readCounter ?? 0) >= round.counter,
  );
}

export function forwardReads(core: Core, follower: FollowerState): void {
  if (!follower.reads.hasWaiting) return;
  const requestId = core.nextReadId++;
  follower.reads.send(requestId);
  core.outbox.messages.push({
    kind: 'ReadIndexRequest',
    from: core.id,
    to: follower.leader,
    term: core.term,
    requestId,
  });
}

export function handleReadIndexResponse(core: Core, response: ReadIndexResponse): void {
  if (core.state.role !== 'Follower') return;
  for (const requestId of core.state.reads.respond(response.requestId) ?? []) {
    core.outbox.reads.push({ requestId, index: response.index });
  }
}

function respond(core: Core, read: Read, index: number): void {
  if (read.from === core.id) {
    core.outbox.reads.push({ requestId: read.requestId, index });
    return;
  }
  awaitCommit(core, read.from, index);
  core.outbox.messages.push({
    kind: 'ReadIndexResponse',
    from: core.id,
    to: read.from,
    term: core.term,
    requestId: read.requestId,
    index,
  });
}
