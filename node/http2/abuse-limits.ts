/** Ends connections that flood us with frames which each cost us more than their sender (ENHANCE_YOUR_CALM). */

import { ConnectionError } from './errors.ts';
import { ErrorCode } from './protocol.ts';
import { RateLimit } from './rate-limit.ts';

/**
 * How often a client may reset streams. Callers that give up on calls are common; a flood of resets (CVE-2023-44487) is
 * not.
 */
const RESETS = { burst: 10_000, perSecond: 1000 };
/**
 * How often frames may come that ask for nothing: PING, SETTINGS, PRIORITY, WINDOW_UPDATE, empty DATA, unknown frames
 * (CVE-2019-9511 to -9518).
 */
const CONTROL = { burst: 10_000, perSecond: 1000 };
/**
 * How many of these frames each stream and each piece of data from us allows in addition: a well-behaved client may
 * answer a piece with a ping and updates of two windows, and begins a stream with some.
 */
const EARNED = 4;

export class AbuseLimits {
  readonly #sender: { readonly dataPieces: number };
  readonly #now: () => number;
  readonly #resets: RateLimit;
  readonly #control: RateLimit;
  #seenDataPieces = 0;

  constructor(sender: { readonly dataPieces: number }, now: () => number = () => performance.now()) {
    this.#sender = sender;
    this.#now = now;
    this.#resets = new RateLimit(RESETS.burst, RESETS.perSecond, now());
    this.#control = new RateLimit(CONTROL.burst, CONTROL.perSecond, now());
  }

  /** Allows more frames that ask for nothing, because a stream was opened. */
  earn(): void {
    this.#control.earn(EARNED);
  }

  /** Counts a reset. @throws ConnectionError when there are too many */
  spendReset(): void {
    if (!this.#resets.spend(this.#now)) throw new ConnectionError(ErrorCode.EnhanceYourCalm, 'too many resets');
  }

  /** Counts frames that ask for nothing. @throws ConnectionError when there are too many */
  spendControl(count = 1): void {
    const { dataPieces } = this.#sender;
    this.#control.earn((dataPieces - this.#seenDataPieces) * EARNED);
    this.#seenDataPieces = dataPieces;
    if (this.#control.spend(this.#now, count)) return;
    throw new ConnectionError(ErrorCode.EnhanceYourCalm, 'too many control or empty frames');
  }
}
