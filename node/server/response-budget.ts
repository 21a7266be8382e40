/**
 * Counts the answers that wait for clients to read them, over all connections, HTTP and gRPC together: clients that ask
 * and do not read must not make memory grow. At the limit new reads are refused, and answers that nobody takes are
 * broken off, the oldest first.
 */
import { RequestError } from './request-error.ts';

/** Smaller answers are not worth counting one by one; larger ones count until their last byte has left. */
export const LARGE_RESPONSE_BYTES: number = 64 * 1024;
/** A client that reads is never broken off: it takes its answer within this time, and then at least a MiB a second. */
const MAX_WAIT_MS = 5000;
const SLOWEST_BYTES_PER_MS = 1024;
/** How often the list of all held answers is looked through, at the most. */
const LOOK_EVERY_MS = 100;

export type BufferedResponse = {
  add(bytes: number): void;
  /**
   * This many bytes have left, and more may follow.
   * @param freedBytes how much memory is free with it: none, while other bytes of the same buffer wait
   */
  took(bytes: number, freedBytes: number): void;
  /** All bytes have left, or nobody wants the rest any more. */
  end(): void;
};

export class ResponseBudget {
  readonly #nowMs: () => number;
  readonly #maxBytes: number;
  /** The held answers, oldest first. */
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
   * @param breakOff ends the answer's connection or stream, when it is late and there is no room
   * @param isWhole whether all of the answer is there already, and only its end will be told
   */
  hold(bytes: number, breakOff: () => void, { isWhole }: { readonly isWhole: boolean }): BufferedResponse {
    const takesMs = isWhole ? bytes / SLOWEST_BYTES_PER_MS : 0;
    const held = new Held(this.#nowMs() + MAX_WAIT_MS + takesMs, breakOff, (change) => {
      this.#bytes += change;
      if (held.isOver) this.#held.delete(held);
    });
    this.#held.add(held);
    held.add(bytes);
    return held;
  }

  /** Whether anything more may be read for anyone. Where there is no room, this makes some, if answers were left lying. */
  makeRoom(): boolean {
    if (this.#bytes >= this.#maxBytes) this.#breakOffLate();
    return this.#bytes < this.#maxBytes;
  }

  /** @throws RequestError `overloaded` while too much is held to read anything more for anyone */
  assertCapacity(): void {
    if (this.makeRoom()) return;
    throw new RequestError(
      'overloaded',
      `this member is overloaded: ${this.#bytes} bytes of responses are buffered for slow clients; retry later ` +
        'or use another member',
    );
  }

  #breakOffLate(): void {
    const nowMs = this.#nowMs();
    if (nowMs - this.#lastLookMs < LOOK_EVERY_MS) return;
    this.#lastLookMs = nowMs;
    for (const held of this.#held) {
      if (this.#bytes < this.#maxBytes) return;
      if (held.dueMs > nowMs) continue;
      held.breakOff();
      // The answer counts as ended at once. The end of its connection is heard of only later, and until then all that
      // are late would be broken off.
      held.end();
    }
  }
}

class Held implements BufferedResponse {
  readonly breakOff: () => void;
  dueMs: number;
  isOver = false;
  readonly #changed: (bytes: number) => void;
  #bytes = 0;

  constructor(dueMs: number, breakOff: () => void, changed: (bytes: number) => void) {
    this.dueMs = dueMs;
    this.breakOff = breakOff;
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
