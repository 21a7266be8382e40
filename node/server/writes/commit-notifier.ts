/**
 * Decides when a leader tells its followers of a new commit index that none of them waits for. While writes come often
 * the news rides with the next entries and costs no message; when none come within a moment it is sent by itself.
 */
import type { Clock, Timer } from '../clock.ts';

/** How long news is held back at the most. Watchers on followers get their events later by this. */
const MAX_WAIT_MS = 1;
/**
 * How long news is sent at once after it was held back in vain: writes then come too seldom for the wait to be worth
 * it.
 */
const AT_ONCE_MS = 100;

export class CommitNotifier {
  readonly #clock: Clock;
  readonly #send: () => void;
  /** Runs while news is held back, and sends it at its end. */
  #timer: Timer | null = null;
  #mayWaitFromMs = 0;

  /** @param send called when what is held back has waited long enough */
  constructor(clock: Clock, send: () => void) {
    this.#clock = clock;
    this.#send = send;
  }

  /** Whether news may be held back at this moment. */
  get mayWait(): boolean {
    return this.#clock.nowMs() >= this.#mayWaitFromMs;
  }

  /** Notes after each turn whether it has held back news. */
  iterationEnded(isHeld: boolean): void {
    if (isHeld) {
      this.#timer ??= this.#clock.after(MAX_WAIT_MS, this.#waitedInVain);
    } else if (this.#timer !== null) {
      this.#timer.cancel();
      this.#timer = null;
    }
  }

  readonly #waitedInVain = (): void => {
    this.#timer = null;
    this.#mayWaitFromMs = this.#clock.nowMs() + AT_ONCE_MS;
    this.#send();
  };
}
