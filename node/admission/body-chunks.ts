/** Each chunk is an object of about 200 bytes, so smaller ones are copied into blocks of this size. */
const BLOCK_BYTES = 4096;

/** Collects a request body, in memory that is proportional to its bytes even if they arrive one at a time. */
export class BodyChunks {
  #chunks: Buffer[] = [];
  #block: Buffer | null = null;
  #filledBytes = 0;

  push(chunk: Buffer): void {
    if (this.#filledBytes + chunk.length > BLOCK_BYTES) this.#closeBlock();
    // Most bodies have one chunk, which needs no copy.
    if (chunk.length > BLOCK_BYTES || this.#chunks.length === 0) return void this.#chunks.push(chunk);
    this.#block ??= Buffer.allocUnsafeSlow(BLOCK_BYTES);
    this.#filledBytes += chunk.copy(this.#block, this.#filledBytes);
  }

  /** Returns the body, and releases its chunks. */
  take(): Buffer {
    this.#closeBlock();
    const chunks = this.#chunks;
    this.#chunks = [];
    return chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
  }

  #closeBlock(): void {
    if (this.#block !== null) this.#chunks.push(this.#block.subarray(0, this.#filledBytes));
    this.#block = null;
    this.#filledBytes = 0;
  }
}
