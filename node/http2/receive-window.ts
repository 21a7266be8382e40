/** Tracks a receive flow control window (RFC 9113, section 6.9), and decides when to send a WINDOW_UPDATE. */

export class ReceiveWindow {
  readonly #size: number;
  #available: number;
  #consumed = 0;

  constructor(size: number) {
    this.#size = size;
    this.#available = size;
  }

  /** Counts received bytes. Returns false if the peer exceeded the window. */
  receive(bytes: number): boolean {
    this.#available -= bytes;
    return this.#available >= 0;
  }

  /** Records that received bytes were consumed. Returns the window increment to send now, or 0 to defer it. */
  consume(bytes: number): number {
    this.#consumed += bytes;
    if (this.#consumed * 2 < this.#size) return 0;
    const raise = this.#consumed;
    this.#consumed = 0;
    this.#available += raise;
    return raise;
  }
}
