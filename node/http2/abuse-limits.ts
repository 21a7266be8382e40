/**
 * Closes a connection with ENHANCE_YOUR_CALM if it floods the server with frames that are cheap to send but expensive
 * to process.
 */

import { TokenBucket } from '../../platform/runtime/token-bucket.ts';
import { ConnectionError } from './errors.ts';
import { ErrorCode } from './protocol.ts';

/** Rate limit for resets of unanswered streams. Canceled calls are normal, but a flood is an attack (CVE-2023-44487). */
const RESETS = { burst: 10_000, perSecond: 1000 };
/**
 * Rate limit for control frames: PING, SETTINGS, PRIORITY, WINDOW_UPDATE, empty DATA and unknown frames (CVE-2019-9511
 * to -9518).
 */
const CONTROL = { burst: 10_000, perSecond: 1000 };
/**
 * Extra control frames allowed for each new stream, and for each 4 KiB of data sent (`CHUNK_BYTES` in sender.ts). A
 * well-behaved client may respond to that much data with a ping and two window updates. It also sends control frames
 * when it opens a stream.
 */
const EARNED = 4;

export class AbuseLimits {
  readonly #sender: { readonly dataChunks: number };
  readonly #now: () => number;
  readonly #resets = new TokenBucket(RESETS);
  readonly #control = new TokenBucket(CONTROL);
  #seenDataChunks = 0;

  constructor(sender: { readonly dataChunks: number }, now: () => number = () => performance.now()) {
    this.#sender = sender;
    this.#now = now;
  }

  /** Grants extra control frames for a newly opened stream. */
  earn(): void {
    this.#control.earn(EARNED);
  }

  /**
   * Counts a reset.
   * @throws ConnectionError if there are too many
   */
  spendReset(): void {
    if (this.#resets.reserve(this.#now()) > 0) throw new ConnectionError(ErrorCode.EnhanceYourCalm, 'too many resets');
  }

  /**
   * Counts control frames.
   * @throws ConnectionError if there are too many
   */
  spendControl(count = 1): void {
    const { dataChunks } = this.#sender;
    this.#control.earn((dataChunks - this.#seenDataChunks) * EARNED);
    this.#seenDataChunks = dataChunks;
    if (this.#control.reserve(this.#now(), count) === 0) return;
    throw new ConnectionError(ErrorCode.EnhanceYourCalm, 'too many control or empty frames');
  }
}
