/**
 * Leader time is the cluster's monotonic clock, which timestamps log entries. A new leader continues it from the last
 * applied timestamp, and advances it for as long as it leads. Wall-clock time would not work: one leader with a clock
 * far ahead would freeze the store's time until the other clocks caught up, and no idempotency key would expire
 * meanwhile.
 */
import type { Clock } from '../../../platform/runtime/clock.ts';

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
   * Whether the Raft loop has processed this member's election. Until then, `nowMs` would still count from the start of
   * this member's previous leadership.
   */
  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** The current leader time. Valid only while `isRunning`. */
  nowMs(): number {
    return Math.floor(this.#storeTimeMs + this.#clock.nowMs() - this.#beganMs);
  }
}
