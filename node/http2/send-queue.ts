/** A stream's data that is waiting to be sent, in order. Chunks are referenced, not copied. */
import type { Bytes } from '../admission/spliced-bytes.ts';

const TAKEN = Buffer.alloc(0);

export class SendQueue {
  #chunks: Bytes[] = [];
  /** The next chunk to send, and the offset within it. */
  #next = 0;
  #offset = 0;
  #bytes = 0;
  #heldBytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  /** Memory held by the chunks. A partially sent chunk counts in full. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  push(chunk: Bytes): void {
    if (chunk.length === 0) return;
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    this.#heldBytes += chunk.length;
  }

  /** Takes up to `maxBytes` of the first chunk. The queue must not be empty. */
  take(maxBytes: number): Bytes {
    const chunk = this.#chunks[this.#next]!;
    const end = Math.min(chunk.length, this.#offset + maxBytes);
    const taken = chunk.subarray(this.#offset, end);
    this.#offset = end;
    this.#bytes -= taken.length;
    if (end === chunk.length) this.#advance(end);
    return taken;
  }

  #advance(takenBytes: number): void {
    this.#heldBytes -= takenBytes;
    this.#chunks[this.#next] = TAKEN;
    this.#next += 1;
    this.#offset = 0;
    // Compacting the array copies all remaining chunks, so do it only once per 32 chunks.
    if (this.#next < 32 && this.#next < this.#chunks.length) return;
    this.#chunks = this.#chunks.slice(this.#next);
    this.#next = 0;
  }
}
