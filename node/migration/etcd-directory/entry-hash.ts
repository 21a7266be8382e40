/** Hashes bucket entries with SHA-256. It joins small ones, because a call into OpenSSL costs more than hashing them. */
import { createHash } from 'node:crypto';

const BUFFER_BYTES = 64 << 10;

export class EntryHash {
  readonly #hash = createHash('sha256');
  readonly #buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  #usedBytes = 0;

  constructor(prefix: Buffer) {
    this.#hash.update(prefix);
  }

  /** Stored fingerprints depend on this encoding. */
  add(bucket: string, key: Buffer, value: Buffer): void {
    const header = `${bucket} ${key.length} ${value.length} `;
    if (this.#usedBytes + header.length + key.length + value.length > BUFFER_BYTES) {
      this.#flush();
      this.#hash.update(header).update(key).update(value);
      return;
    }
    const keyStart = this.#usedBytes + this.#buffer.write(header, this.#usedBytes, 'latin1');
    this.#buffer.set(key, keyStart);
    this.#buffer.set(value, keyStart + key.length);
    this.#usedBytes = keyStart + key.length + value.length;
  }

  digest(): Buffer {
    this.#flush();
    return this.#hash.digest();
  }

  #flush(): void {
    this.#hash.update(this.#buffer.subarray(0, this.#usedBytes));
    this.#usedBytes = 0;
  }
}
