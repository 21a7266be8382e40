/**
 * Shares the event loop with connections that wait in a listener's queue. Node accepts only one in each iteration, which
 * on a busy member is 30 per second. So while every iteration accepts one, queued work yields every other slice of time.
 */
import type { Clock } from '../runtime/clock.ts';

/**
 * The kernel lowers this to `net.core.somaxconn`. With Node's default of 511, a burst of connections overflows the queue,
 * and other clients wait for TCP's retransmissions.
 */
export const LISTEN_BACKLOG = 65_535;

const SLICE_MS = 15;

export class ConnectionBurst {
  readonly #clock: Clock;
  #startedMs: number | null = null;
  #hasAccepted = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get hasTurn(): boolean {
    return this.#startedMs !== null && (this.#clock.nowMs() - this.#startedMs) % (2 * SLICE_MS) >= SLICE_MS;
  }

  /** Like `Clock.soon`, but skips the iterations of the burst's turn. */
  soon(callback: () => void): void {
    this.#clock.soon(() => (this.hasTurn ? this.soon(callback) : callback()));
  }

  recordAccept(): void {
    this.#hasAccepted = true;
    if (this.#startedMs !== null) return;
    this.#startedMs = this.#clock.nowMs();
    this.#clock.soon(this.#endIteration);
  }

  readonly #endIteration = (): void => {
    if (this.#hasAccepted) this.#clock.soon(this.#endIteration);
    else this.#startedMs = null;
    this.#hasAccepted = false;
  };
}
