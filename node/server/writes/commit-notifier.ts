/**
 * Decides when a leader announces a new commit index that no follower is waiting for. Under frequent writes, the index
 * is piggybacked on the next entries. If no entries follow shortly, it is sent in its own message.
 */
import type { Clock, Timer } from '../../../platform/runtime/clock.ts';

/** The maximum delay of a commit notification. It also delays events for watchers on followers. */
const MAX_WAIT_MS = 1;
/**
 * If no entries followed a delayed notification, notifications are sent immediately for this long, because writes are
 * too infrequent to piggyback on.
 */
const AT_ONCE_MS = 100;

export class CommitNotifier {
  readonly #clock: Clock;
  readonly #send: () => void;
  /** Runs while a notification is delayed, and sends it on expiry. */
  #timer: Timer | null = null;
  #mayWaitFromMs = 0;

  /** @param send the function to call when a delayed notification is due */
  constructor(clock: Clock, send: () => void) {
    this.#clock = clock;
    this.#send = send;
  }

  /** Whether a notification may currently be delayed. */
  get mayWait(): boolean {
    return this.#clock.nowMs() >= this.#mayWaitFromMs;
  }

  /** Records whether the last iteration delayed a notification. */
  iterationEnded(isHeld: boolean): void {
    if (isHeld) {
      this.#timer ??= this.#clock.after(MAX_WAIT_MS, this.#delayExpired);
    } else if (this.#timer !== null) {
      this.#timer.cancel();
      this.#timer = null;
    }
  }

  readonly #delayExpired = (): void => {
    this.#timer = null;
    this.#mayWaitFromMs = this.#clock.nowMs() + AT_ONCE_MS;
    this.#send();
  };
}
