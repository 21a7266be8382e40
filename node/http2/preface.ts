/** Strips the client's connection preface (RFC 9113, section 3.4), which may span several chunks. */
import { ConnectionError } from './errors.ts';
import { ErrorCode, PREFACE } from './protocol.ts';

export class Preface {
  #seenBytes = 0;

  get isWhole(): boolean {
    return this.#seenBytes === PREFACE.length;
  }

  /**
   * Returns the part of the chunk that follows the preface.
   * @throws ConnectionError at the first byte that differs from the preface
   */
  strip(chunk: Buffer): Buffer {
    const length = Math.min(chunk.length, PREFACE.length - this.#seenBytes);
    const expected = PREFACE.subarray(this.#seenBytes, this.#seenBytes + length);
    if (!expected.equals(chunk.subarray(0, length))) {
      throw new ConnectionError(ErrorCode.ProtocolError, 'invalid HTTP/2 preface');
    }
    this.#seenBytes += length;
    return chunk.subarray(length);
  }
}
