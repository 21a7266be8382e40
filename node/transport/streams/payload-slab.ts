/**
 * Slab storage for the data of received entries. A view into a socket buffer would pin the whole buffer, including
 * heartbeats and responses, while any of its entries is in the log. Allocating a buffer per entry costs more than the
 * copy. A stream's entries are retained and dropped in order, so a whole slab becomes free at about the same time.
 */
const SLAB_BYTES = 64 * 1024;
const OWN_BUFFER_BYTES = 8 * 1024;
const NO_BYTES = Buffer.alloc(0);

export class PayloadSlab {
  #slab: Buffer = NO_BYTES;
  #position = 0;

  /** Copies the bytes into memory that holds only this stream's payloads. */
  keep(view: Buffer): Buffer {
    if (view.length === 0) return NO_BYTES;
    if (view.length >= OWN_BUFFER_BYTES) {
      const own = Buffer.allocUnsafeSlow(view.length);
      view.copy(own);
      return own;
    }
    if (this.#position + view.length > this.#slab.length) {
      this.#slab = Buffer.allocUnsafeSlow(SLAB_BYTES);
      this.#position = 0;
    }
    const start = this.#position;
    view.copy(this.#slab, start);
    this.#position = start + view.length;
    return this.#slab.subarray(start, this.#position);
  }
}
