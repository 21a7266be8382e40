/** Leadership transfer to a chosen voter (thesis section 3.10), limited to one election timeout. */
import type { Core, LeaderState } from './core.ts';
import type { Progress } from './progress.ts';
import type { MemberId } from './types.ts';

/**
 * Starts a leadership transfer to `to`, replacing any transfer in progress. Proposals are rejected until the transfer
 * ends, so that the successor can catch up. Returns false if `to` cannot lead.
 */
export function startTransfer(core: Core, leader: LeaderState, to: MemberId): boolean {
  const peer = leader.peers.get(to);
  if (peer === undefined || !core.configuration.voters.includes(to)) return false;
  if (leader.transfer?.to === to) return true;
  abortTransfer(core, leader);
  leader.transfer = { to, ticksLeft: core.options.electionTicks };
  finishTransferIfCaughtUp(core, leader, peer);
  // Writes are rejected until the successor has caught up, so detect lost messages now instead of at the next
  // heartbeat.
  peer.suspectLoss(core.log.lastIndex);
  return true;
}

/**
 * Aborts the transfer and resumes proposals. A transfer that is never aborted can hang forever (hashicorp/raft#696).
 */
export function abortTransfer(core: Core, leader: LeaderState): void {
  if (leader.transfer === null) return;
  core.outbox.events.push({ kind: 'TransferAborted', to: leader.transfer.to });
  leader.transfer = null;
}

export function tickTransfer(core: Core, leader: LeaderState): void {
  if (leader.transfer === null) return;
  leader.transfer.ticksLeft--;
  if (leader.transfer.ticksLeft <= 0) abortTransfer(core, leader);
}

export function finishTransferIfCaughtUp(core: Core, leader: LeaderState, peer: Progress): void {
  if (leader.transfer?.to === peer.id && peer.match === core.log.lastIndex) sendTimeoutNow(core, peer.id);
}

/**
 * Asks the most up-to-date voter to campaign immediately, because this leader must step down. This saves the cluster an
 * election timeout. If the message is lost, followers time out as usual. Returns false if no other voter is reachable.
 */
export function nominateSuccessor(core: Core, leader: LeaderState): boolean {
  let best: Progress | null = null;
  for (const peer of leader.peers.values()) {
    if (!peer.isPresent(core.isEarlyInPeriod) || !core.configuration.voters.includes(peer.id)) continue;
    if (best === null || peer.match > best.match) best = peer;
  }
  if (best !== null) sendTimeoutNow(core, best.id);
  return best !== null;
}

function sendTimeoutNow(core: Core, to: MemberId): void {
  core.outbox.messages.push({ kind: 'TimeoutNow', from: core.id, to, term: core.term });
}
