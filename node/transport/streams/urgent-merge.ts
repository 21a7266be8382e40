/**
 * Merges the copies from an urgent connection (urgent-sender.ts) into one incoming stream. Each numbered frame is
 * delivered once, from the connection that is faster.
 *
 * A copy waits until the stream receives more bytes. A working stream always does, because it still carries the
 * original. A dead stream therefore silences the urgent connection too, whose heartbeats would otherwise keep a leader
 * that cannot replicate.
 */

/** Limits the copies that wait for a stalled stream. Dropping one loses nothing. */
const MAX_HELD_COPIES = 4096;

export class UrgentMerge<Frame> {
  readonly #deliver: (frame: Frame) => void;
  readonly #held = new Map<number, Frame>();
  /** The delivered copies whose originals have not arrived. */
  readonly #ahead = new Set<number>();
  #lastOriginal = 0;

  constructor(deliver: (frame: Frame) => void) {
    this.#deliver = deliver;
  }

  /** Originals arrive in the order of their sequence numbers. */
  receiveOriginal(sequence: number, frame: Frame): void {
    this.#lastOriginal = sequence;
    this.#held.delete(sequence);
    if (!this.#ahead.delete(sequence)) this.#deliver(frame);
  }

  receiveCopy(sequence: number, frame: Frame): void {
    if (sequence > this.#lastOriginal && this.#held.size < MAX_HELD_COPIES) this.#held.set(sequence, frame);
  }

  /** Call whenever the stream has received a frame or a part of one. */
  releaseCopies(): void {
    if (this.#held.size === 0) return;
    for (const [sequence, frame] of this.#held) {
      this.#held.delete(sequence);
      this.#ahead.add(sequence);
      this.#deliver(frame);
    }
  }
}
