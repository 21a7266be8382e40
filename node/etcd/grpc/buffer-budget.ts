/** Limits the total size of partially received messages across all calls. */
import type { GrpcError } from './status.ts';

export class BufferBudget {
  readonly #maxBytes: number;
  readonly #tooMany: GrpcError;
  #bytes = 0;

  constructor(maxBytes: number, tooMany: GrpcError) {
    this.#maxBytes = maxBytes;
    this.#tooMany = tooMany;
  }

  /**
   * Updates the number of bytes that one call holds.
   * @throws GrpcError if the total exceeds the limit; the bytes are still counted
   */
  change(before: number, after: number): void {
    this.#bytes += after - before;
    if (after > 0 && this.#bytes > this.#maxBytes) throw this.#tooMany;
  }
}
