/**
 * Limits the number of concurrent range reads. A large read takes tens of milliseconds on the event loop and megabytes
 * of memory. A thousand at once would delay heartbeats long enough for a leader to be deposed.
 */
import type { Clock, Timer } from '../clock.ts';
import { RequestError } from '../request-error.ts';

/** Enough concurrent reads to keep the engine's threads busy. */
const MAX_RUNNING = 16;
/**
 * The limit on the total result size of the running reads. Each result is assumed to be as large as the largest recent
 * result.
 */
const MAX_RUNNING_BYTES = 8 << 20;
/**
 * After a result of this size or larger, the next read waits for an event loop iteration. Otherwise it starts
 * immediately.
 */
const LARGE_BYTES = 256 * 1024;
/** The assumed result size until an actual size is known. */
const FIRST_EXPECTED_BYTES = 512 * 1024;
const FORGET = 0.75;
/** The polling interval while the memory limit for buffered responses (response-budget.ts) is reached. */
const LOOK_AGAIN_MS = 20;

/** A timer with a longer delay would fire immediately. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

type Waiting = { readonly start: () => void; readonly deadline: Timer };

export class RangeReadLimiter {
  readonly #clock: Clock;
  readonly #waiting = new Set<Waiting>();
  #running = 0;
  #expectedBytes = FIRST_EXPECTED_BYTES;
  readonly #mayHoldMore: () => boolean;
  #isLookingAgain = false;

  /** @param mayHoldMore whether the response budget allows more responses */
  constructor(clock: Clock, mayHoldMore: () => boolean) {
    this.#clock = clock;
    this.#mayHoldMore = mayHoldMore;
  }

  /**
   * @param sizeOf a function that returns the size of a result in bytes
   * @param deadlineMs the caller's deadline; a read that has not started by then is rejected as `overloaded`
   * @param isWanted whether the caller is still waiting, checked just before the read starts; otherwise the read is
   * skipped
   */
  run<T>(
    read: () => Promise<T>,
    sizeOf: (result: T) => number,
    deadlineMs: number,
    isWanted: () => boolean = () => true,
  ): Promise<T> {
    if (this.#waiting.size === 0 && this.#hasCapacity) return this.#start(read, sizeOf);
    return new Promise((resolve, reject) => {
      const waiting: Waiting = {
        start: () => (isWanted() ? resolve(this.#start(read, sizeOf)) : reject(late())),
        deadline: this.#clock.after(Math.min(Math.max(0, deadlineMs - this.#clock.nowMs()), LONGEST_TIMER_MS), () => {
          this.#waiting.delete(waiting);
          reject(late());
        }),
      };
      this.#waiting.add(waiting);
      this.#lookAgain();
    });
  }

  get #hasCapacity(): boolean {
    const running = this.#running;
    const fits = running === 0 || (running + 1) * this.#expectedBytes <= MAX_RUNNING_BYTES;
    return running < MAX_RUNNING && fits && this.#mayHoldMore();
  }

  async #start<T>(read: () => Promise<T>, sizeOf: (result: T) => number): Promise<T> {
    this.#running += 1;
    let bytes = 0;
    try {
      const result = await read();
      bytes = sizeOf(result);
      return result;
    } finally {
      this.#expectedBytes = Math.max(bytes, this.#expectedBytes * FORGET);
      // Let the caller encode and send a large result before the next read starts.
      if (bytes < LARGE_BYTES) this.#ended();
      else this.#clock.soon(() => this.#ended());
    }
  }

  #ended(): void {
    this.#running -= 1;
    this.#startWaiting();
  }

  #startWaiting(): void {
    for (const waiting of this.#waiting) {
      if (!this.#hasCapacity) break;
      this.#waiting.delete(waiting);
      waiting.deadline.cancel();
      waiting.start();
    }
    this.#lookAgain();
  }

  /** Polls the response budget when reads are waiting and no running read would wake them. */
  #lookAgain(): void {
    if (this.#isLookingAgain || this.#running > 0 || this.#waiting.size === 0) return;
    this.#isLookingAgain = true;
    this.#clock.after(LOOK_AGAIN_MS, () => {
      this.#isLookingAgain = false;
      this.#startWaiting();
    });
  }
}

function late(): RequestError {
  return new RequestError(
    'overloaded',
    'this member is overloaded with large reads; retry later, request fewer keys at a time, or use another member',
  );
}
