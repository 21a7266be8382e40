/**
 * Leader time, the timestamp that entries carry. It continues from the store's time while this member leads. It is not
 * wall-clock time: one leader with a clock far ahead would freeze the store's time until the other clocks caught up,
 * and no idempotency key would expire meanwhile.
 */
import type { Clock } from '../clock.ts';

export class LeaderTime {
  readonly #clock: Clock;
  #beganMs = 0;
  #storeTimeMs = 0;
  #isRunning = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @param storeTimeMs the latest applied leader time at the start of this leadership */
  begin(storeTimeMs: number): void {
    this.#beganMs = this.#clock.nowMs();
    this.#storeTimeMs = storeTimeMs;
    this.#isRunning = true;
  }

  end(): void {
    this.#isRunning = false;
  }

  /**
   * Whether the Raft loop has seen this member become leader. Otherwise `nowMs` would continue from an earlier
   * leadership.
   */
  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** The current leader time. Valid only while `isRunning`. */
  nowMs(): number {
    return Math.floor(this.#storeTimeMs + this.#clock.nowMs() - this.#beganMs);
  }
}
