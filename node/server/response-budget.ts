/**
 * Limits the memory of the responses that wait for clients to read them, across all HTTP and gRPC connections. At the
 * limit, new reads are rejected and stalled responses are aborted, oldest first. Clients that do not read therefore
 * cannot exhaust memory.
 */
import { RequestError } from './request-error.ts';

/**
 * A response is never aborted if its client starts reading within this time and then reads at least 1 MiB per second.
 */
const MAX_WAIT_MS = 5000;
const SLOWEST_BYTES_PER_MS = 1024;
/** The minimum interval between scans of the buffered responses. */
const LOOK_EVERY_MS = 100;

export type BufferedResponse = {
  add(bytes: number): void;
  /**
   * Records that this many bytes were sent. More may follow.
   * @param freedBytes the memory that this frees, which is 0 while other bytes of the same buffer are pending
   */
  took(bytes: number, freedBytes: number): void;
  /** Call when all bytes have been sent or the client is gone. */
  end(): void;
};

export class ResponseBudget {
  readonly #nowMs: () => number;
  readonly #maxBytes: number;
  /** The buffered responses, oldest first. */
  readonly #held = new Set<Held>();
  #bytes = 0;
  #lastLookMs = Number.NEGATIVE_INFINITY;

  constructor(nowMs: () => number, maxBytes: number) {
    this.#nowMs = nowMs;
    this.#maxBytes = maxBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * @param abort a function that closes the response's connection or stream, called if the response is overdue and the
   * budget is exhausted
   * @param isWhole whether the response is already complete, so that only its end will be reported
   */
  hold(bytes: number, abort: () => void, { isWhole }: { readonly isWhole: boolean }): BufferedResponse {
    const takesMs = isWhole ? bytes / SLOWEST_BYTES_PER_MS : 0;
    const held = new Held(this.#nowMs() + MAX_WAIT_MS + takesMs, abort, (change) => {
      this.#bytes += change;
      if (held.isOver) this.#held.delete(held);
    });
    this.#held.add(held);
    held.add(bytes);
    return held;
  }

  /** Whether the budget allows another read. If it is exhausted, overdue responses are aborted first. */
  ensureCapacity(): boolean {
    if (this.#bytes >= this.#maxBytes) this.#abortOverdue();
    return this.#bytes < this.#maxBytes;
  }

  /** @throws RequestError `overloaded` while the budget is exhausted */
  assertCapacity(): void {
    if (this.ensureCapacity()) return;
    throw new RequestError(
      'overloaded',
      `this member is overloaded: ${this.#bytes} bytes of responses are buffered for slow clients; retry later ` +
        'or use another member',
    );
  }

  #abortOverdue(): void {
    const nowMs = this.#nowMs();
    if (nowMs - this.#lastLookMs < LOOK_EVERY_MS) return;
    this.#lastLookMs = nowMs;
    for (const held of this.#held) {
      if (this.#bytes < this.#maxBytes) return;
      if (held.dueMs > nowMs) continue;
      held.abort();
      // Release the response now. The connection's close event comes later, and until then the budget would still look
      // exhausted, so every other overdue response would be aborted too.
      held.end();
    }
  }
}

class Held implements BufferedResponse {
  readonly abort: () => void;
  dueMs: number;
  isOver = false;
  readonly #changed: (bytes: number) => void;
  #bytes = 0;

  constructor(dueMs: number, abort: () => void, changed: (bytes: number) => void) {
    this.dueMs = dueMs;
    this.abort = abort;
    this.#changed = changed;
  }

  add(bytes: number): void {
    if (this.isOver) return;
    this.#bytes += bytes;
    this.#changed(bytes);
  }

  took(bytes: number, freedBytes: number): void {
    this.dueMs += bytes / SLOWEST_BYTES_PER_MS;
    this.add(-freedBytes);
  }

  end(): void {
    if (this.isOver) return;
    this.isOver = true;
    this.#changed(-this.#bytes);
  }
}
