/** The order of a graceful stop. Every wait is bounded, so that a member also stops without a quorum. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { LocalMember } from '../server/member.ts';
import { BY_MEMBER } from '../store/cluster/index.ts';
import type { ClientPort } from './client-port.ts';

/** With a quorum, the transfer takes milliseconds. Without one, it cannot succeed. */
const HAND_OVER_TIMEOUT_MS = 2000;
/** How long a stopping member keeps serving accepted requests before it stops participating in the cluster. */
const FINISH_REQUESTS_MS = 1000;
/** How much longer it waits for lock calls, whose entries would otherwise stay in their queues. */
const FINISH_LOCK_CALLS_MS = 3000;
/** How long the reader of an unfinished list has to receive its error. A stalled reader never does. */
const READ_LIST_ENDS_MS = 1000;
/** Beyond the stop timeout, the time after which an idle process counts as stuck, and exits with an error. */
const STUCK_AFTER_MS = 10_000;

/** @param port null if it has not opened yet */
export async function shutDown(member: LocalMember, port: ClientPort | null, stopTimeoutMs: number): Promise<void> {
  // The other half remains for closing the store. Docker kills a container after the default stop timeout.
  const listsDeadlineMs = performance.now() + stopTimeoutMs / 2;
  await handOver(member);
  member.replica?.leadership.leaseTime.freeze();
  if (port === null) return stopMember(member, stopTimeoutMs);
  // GOAWAY comes first, so that the waiters retry on another member.
  const closed = port.server.close(stopTimeoutMs);
  port.lockCalls.endWaiters();
  await waitAtMost(FINISH_REQUESTS_MS, closed);
  await waitAtMost(Math.min(FINISH_LOCK_CALLS_MS, stopTimeoutMs), port.lockCalls.close());
  await waitAtMost(Math.max(0, listsDeadlineMs - performance.now()), port.lists.finished());
  port.lists.end();
  await stopMember(member, stopTimeoutMs);
  await waitAtMost(READ_LIST_ENDS_MS, port.lists.finished());
  port.lists.disconnectReaders();
  await closed;
}

/** Transfers leadership while all ports still serve, so that clients of a stopping leader see only a leader change. */
async function handOver(member: LocalMember): Promise<void> {
  const { replica } = member;
  if (replica === null || !replica.leader.isSelf || (replica.state.membership?.voters.length ?? 0) < 2) return;
  // Stop even if the transfer fails. `stop` tries once more in its remaining time.
  await member
    .transferLeader(null, { timeoutMs: HAND_OVER_TIMEOUT_MS, mayForward: false, proposer: BY_MEMBER })
    .catch(() => undefined);
}

/**
 * The timers of a member's clock do not keep the process alive. Once its sockets are closed, background work that waits
 * for such a timer would let the process exit before the last flush.
 */
function stopMember(member: LocalMember, stopTimeoutMs: number): Promise<void> {
  const keepAlive = setTimeout(() => undefined, stopTimeoutMs + STUCK_AFTER_MS);
  return member.stop().finally(() => clearTimeout(keepAlive));
}

function waitAtMost(timeoutMs: number, work: Promise<void>): Promise<void> {
  return Promise.race([work, sleep(timeoutMs, undefined, { ref: false })]);
}
