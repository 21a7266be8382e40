/**
 * The memory of a request body or response that is on its way. The client sets the pace, so a transfer that has stalled
 * is aborted when the memory is needed.
 */
import type { Client } from './client.ts';
import type { LimitError } from './limit-error.ts';
import type { MemoryBudget, Reservation } from './memory-budget.ts';

/** Smaller responses usually fit into the socket's buffer, and are not tracked. */
export const LARGE_RESPONSE_BYTES: number = 16 << 10;

/** A transfer has stalled once it is this far behind a pace of 1 MiB per second. */
const MAX_DELAY_MS = 5000;
const SLOWEST_BYTES_PER_MS = 1024;

export class Transfer {
  readonly #budget: MemoryBudget;
  readonly #reservation: Reservation;
  readonly #onAbort: (error: LimitError) => void;
  #dueMs = 0;

  /** @param onAbort discards the buffered data, and fails the stream or closes the connection */
  constructor(budget: MemoryBudget, client: Client, use: 'request' | 'response', onAbort: (error: LimitError) => void) {
    this.#budget = budget;
    this.#onAbort = onAbort;
    this.#reservation = budget.reserve(client, use, () => {
      if (this.hasStalled) this.#abort();
    });
  }

  get hasStalled(): boolean {
    return this.#budget.clock.nowMs() >= this.#dueMs;
  }

  /**
   * Sets the number of buffered bytes. A response that overdraws the budget is aborted.
   * @throws LimitError if a request body does not fit
   */
  resize(bytes: number): void {
    const reservation = this.#reservation;
    const addedBytes = bytes - reservation.bytes;
    if (addedBytes === 0) return;
    if (reservation.bytes === 0) this.restartClock();
    if (reservation.use === 'request') reservation.addOrThrow(addedBytes);
    else if (!reservation.overdraw(addedBytes)) this.#abort();
  }

  restartClock(): void {
    this.#dueMs = this.#budget.clock.nowMs() + MAX_DELAY_MS;
  }

  /** A client cannot stall while the member makes it wait. */
  stopClock(): void {
    this.#dueMs = Number.POSITIVE_INFINITY;
  }

  /** Records that the client has sent or read this many bytes. */
  advance(bytes: number): void {
    if (this.#dueMs === Number.POSITIVE_INFINITY) return;
    this.#dueMs = Math.min(this.#dueMs + bytes / SLOWEST_BYTES_PER_MS, this.#budget.clock.nowMs() + MAX_DELAY_MS);
  }

  #abort(): void {
    // The connection's close event comes later. Until then the budget would look spent, and abort other transfers too.
    this.#reservation.release();
    const { client } = this.#reservation;
    // The caller may be serving another client.
    client.guard(this.#onAbort)(this.#budget.refuse(client));
  }
}
