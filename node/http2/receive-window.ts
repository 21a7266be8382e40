/** Tracks a receive flow control window (RFC 9113, section 6.9), and decides when to send a WINDOW_UPDATE. */
import { DEFAULT_WINDOW_BYTES } from './protocol.ts';

export class ReceiveWindow {
  #maxSize: number;
  #size: number;
  #available: number;
  #consumed = 0;

  /** @param maxSize the window doubles with each update, up to this size */
  constructor(size: number, maxSize: number = size) {
    this.#size = size;
    this.#maxSize = maxSize;
    // A client may use the default window until it has received the settings (section 6.9.3).
    this.#available = size < maxSize ? Math.max(size, DEFAULT_WINDOW_BYTES) : size;
  }

  /** Lowers the size up to which the window doubles. */
  limitGrowth(maxSize: number): void {
    this.#maxSize = Math.min(this.#maxSize, maxSize);
  }

  /** Counts received bytes. Returns false if the peer exceeded the window. */
  receive(bytes: number): boolean {
    this.#available -= bytes;
    return this.#available >= 0;
  }

  /**
   * Records that received bytes were consumed. Returns the window increment to send now, or 0 to defer it.
   * @param minSize grows the window to this size immediately
   */
  consume(bytes: number, minSize = 0): number {
    this.#consumed += bytes;
    if (this.#consumed * 2 < this.#size && minSize <= this.#size) return 0;
    const size = Math.max(minSize, this.#size, Math.min(2 * this.#size, this.#maxSize));
    const raise = this.#consumed + size - this.#size;
    this.#size = size;
    this.#consumed = 0;
    this.#available += raise;
    return raise;
  }
}
