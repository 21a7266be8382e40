/** Reads the fields of a frame body, with bounds checks. */
import { ProtocolError } from './protocol-error.ts';

export class BodyReader {
  readonly #body: Buffer;
  /** Starts after the type byte, which the caller has already read. */
  #position = 1;

  constructor(body: Buffer) {
    this.#body = body;
  }

  get remainingBytes(): number {
    return this.#body.length - this.#position;
  }

  byte(): number {
    const value = this.#body[this.#position++];
    if (value === undefined) throw truncated();
    return value;
  }

  natural(): number {
    let value = 0;
    let factor = 1;
    for (let count = 0; count < 8; count++) {
      const byte = this.byte();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) {
        if (value > Number.MAX_SAFE_INTEGER) break;
        return value;
      }
      factor *= 128;
    }
    throw new ProtocolError('a number exceeds 2^53 - 1');
  }

  flag(): boolean {
    const value = this.byte();
    if (value > 1) throw new ProtocolError(`expected 0 or 1, got ${value}`);
    return value === 1;
  }

  float(): number {
    if (this.remainingBytes < 8) throw truncated();
    const value = this.#body.readDoubleLE(this.#position);
    this.#position += 8;
    return value;
  }

  /** Reads length-prefixed bytes. The result is a view, not a copy. */
  bytes(): Buffer {
    const length = this.natural();
    if (length > this.remainingBytes) throw truncated();
    this.#position += length;
    return this.#body.subarray(this.#position - length, this.#position);
  }

  text(): string {
    return this.bytes().toString();
  }

  /**
   * Reads a count of elements that each take at least `minBytes`, so that a bogus count cannot cause a large
   * allocation.
   */
  count(minBytes: number): number {
    const count = this.natural();
    if (count * minBytes > this.remainingBytes) throw truncated();
    return count;
  }

  end(): void {
    if (this.remainingBytes > 0) throw new ProtocolError(`a frame has ${this.remainingBytes} trailing bytes`);
  }
}

function truncated(): ProtocolError {
  return new ProtocolError('a frame ends within a field');
}
