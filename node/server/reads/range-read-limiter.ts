/**
 * Lets a few reads of ranges run at a time. A large one takes tens of milliseconds of the event loop and megabytes of
 * memory: if a thousand that came together ran together, heartbeats would go unanswered meanwhile, and a leader would
 * lose its place.
 */
import type { Clock, Timer } from '../clock.ts';
import { RequestError } from '../request-error.ts';

/** How many reads run together at the most: enough to keep the engine's threads at work. */
const MAX_RUNNING = 16;
/** How many bytes the reads that run may answer together. Each is taken to be as large as the largest of late. */
const MAX_RUNNING_BYTES = 8 << 20;
/** After an answer below this size the next read begins at once; after a larger one the event loop goes round. */
const LARGE_BYTES = 256 * 1024;
/** What a read counts as until the size of its answer is known. */
const FIRST_EXPECTED_BYTES = 512 * 1024;
const FORGET = 0.75;
/** How soon it is looked whether clients have taken answers, where no more fit into memory. */
const LOOK_AGAIN_MS = 20;

/** A timer for longer than this would ring at once. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

type Waiting = { readonly start: () => void; readonly deadline: Timer };

export class RangeReadLimiter {
  readonly #clock: Clock;
  readonly #waiting = new Set<Waiting>();
  #running = 0;
  #expectedBytes = FIRST_EXPECTED_BYTES;
  readonly #mayHoldMore: () => boolean;
  #isLookingAgain = false;

  /** @param mayHoldMore whether there is room for more answers, beside those that clients have not taken yet */
  constructor(clock: Clock, mayHoldMore: () => boolean) {
    this.#clock = clock;
    this.#mayHoldMore = mayHoldMore;
  }

  /**
   * @param sizeOf how many bytes an answer has
   * @param deadlineMs a time of the clock, when the caller gives up; a read whose turn has not come by then is refused as
   *   `overloaded`
   * @param isWanted asked when the turn of the read comes: one that nobody waits for any more is not carried out
   */
  run<T>(
    read: () => Promise<T>,
    sizeOf: (result: T) => number,
    deadlineMs: number,
    isWanted: () => boolean = () => true,
  ): Promise<T> {
    if (this.#waiting.size === 0 && this.#hasRoom) return this.#start(read, sizeOf);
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

  get #hasRoom(): boolean {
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
      // Whoever has asked for a large answer encodes and sends it before the next read begins.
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
      if (!this.#hasRoom) break;
      this.#waiting.delete(waiting);
      waiting.deadline.cancel();
      waiting.start();
    }
    this.#lookAgain();
  }

  /** Where no read runs, whose end would let the next one begin, reads wait for clients to take their answers. */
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
