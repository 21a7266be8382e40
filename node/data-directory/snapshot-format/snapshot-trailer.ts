/**
 * The trailer of a backup downloaded through the etcd API. etcd clients accept a file only if it is a multiple of 512
 * bytes followed by the SHA-256 of those bytes. The trailer is therefore zero padding to a full block, then that hash.
 */
import { createHash, type Hash } from 'node:crypto';

const BLOCK_BYTES = 512;
export const MAX_TRAILER_BYTES: number = BLOCK_BYTES - 1 + 32;

export class SnapshotTrailer {
  readonly #hash: Hash = createHash('sha256');
  #sizeBytes = 0;

  /** Call this for every chunk, in order. */
  add(bytes: Uint8Array): void {
    this.#hash.update(bytes);
    this.#sizeBytes += bytes.length;
  }

  /** Returns the trailer. Call it once, after the last chunk. */
  finish(): Buffer {
    const padding = Buffer.alloc((BLOCK_BYTES - (this.#sizeBytes % BLOCK_BYTES)) % BLOCK_BYTES);
    return Buffer.concat([padding, this.#hash.update(padding).digest()]);
  }
}
