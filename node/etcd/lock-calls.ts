/**
 * The `Lock` and `Campaign` calls of one member. A member that cannot grant a lock must not keep a place in its queue,
 * because that entry would later hold the lock for nobody. So a stalled or stopping member ends the calls that wait for
 * another client. services/queue/cleanup.ts then deletes their entries.
 */

import type { MemberInfo } from '../server/api/types.ts';
import { findRefusal } from '../server/health/effects.ts';
import { etcdError } from './errors.ts';
import type { Call } from './grpc/call.ts';

const UNAVAILABLE = etcdError('stopped');
const CHECK_INTERVAL_MS = 100;

export class LockCalls {
  readonly #member: MemberInfo;
  readonly #waiters = new Set<Call>();
  readonly #endedByStall = new Set<Call>();
  readonly #running = new Set<Promise<unknown>>();
  /** A `Stopping` member still grants free locks. */
  #phase: 'Serving' | 'Stopping' | 'Closed' = 'Serving';
  #timer: NodeJS.Timeout | null = null;

  constructor(member: MemberInfo) {
    this.#member = member;
  }

  get isStopping(): boolean {
    return this.#phase !== 'Serving';
  }

  /** @throws GrpcError if the member might write an entry without learning the result */
  assertAccepts(): void {
    if (this.#phase === 'Closed' || this.#isStalled()) throw UNAVAILABLE;
  }

  /** Makes `close` wait for a call, or for a cleanup that outlasts its call. */
  track<T>(work: Promise<T>): Promise<T> {
    this.#running.add(work);
    return work.finally(() => this.#running.delete(work));
  }

  /** Runs a wait for another client, during which a stop cancels the call. */
  async whileWaiting(call: Call, wait: () => Promise<void>): Promise<void> {
    if (this.isStopping) throw UNAVAILABLE;
    this.#waiters.add(call);
    await wait().finally(() => this.#waiters.delete(call));
  }

  /** Covers the rest of the call, because a stall also blocks its reads of the queue. */
  endOnStall(call: Call): void {
    this.#endedByStall.add(call);
    this.#timer ??= setInterval(() => this.checkFaults(), CHECK_INTERVAL_MS).unref();
    call.onAbort(() => {
      this.#endedByStall.delete(call);
      if (this.#endedByStall.size > 0 || this.#timer === null) return;
      clearInterval(this.#timer);
      this.#timer = null;
    });
  }

  checkFaults(): void {
    if (this.#isStalled()) for (const call of this.#endedByStall) call.cancel(UNAVAILABLE);
  }

  /** Ends current and future waiters. Canceled one by one, each would wake its successor, which reads the whole queue. */
  endWaiters(): void {
    this.#phase = 'Stopping';
    for (const call of this.#waiters) call.cancel(UNAVAILABLE);
  }

  /** Follows `endWaiters`. Refuses new calls, and resolves when the others and their cleanups have finished. */
  async close(): Promise<void> {
    this.#phase = 'Closed';
    while (this.#running.size > 0) await Promise.allSettled(this.#running);
  }

  #isStalled(): boolean {
    return findRefusal(this.#member.faults(), 'LockCalls') !== null;
  }
}
