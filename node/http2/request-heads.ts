/**
 * Decodes header blocks into request heads (method, target and headers), with a cache. Most of a client's header blocks
 * are the same few bytes of HPACK table references. So each distinct block is decoded once, and its immutable head is
 * reused.
 */
import { HpackDecoder } from './hpack/decoder.ts';
import { areValidTrailers, type RequestHead, requestHeadOf } from './request-head.ts';

/**
 * The result of decoding a block. `Malformed` and `TooLarge` affect only one request, because the HPACK tables stay in
 * sync.
 */
export type ReadHead = RequestHead | 'Malformed' | 'TooLarge';

const MAX_REMEMBERED = 64;
const MAX_REMEMBERED_BYTES = 64;

export class RequestHeads {
  readonly #decoder: HpackDecoder;
  /** Heads by encoded block, valid until the dynamic table changes. */
  readonly #remembered = new Map<string, RequestHead>();

  constructor(maxTableBytes: number, maxListBytes: number) {
    this.#decoder = new HpackDecoder(maxTableBytes, maxListBytes);
  }

  /** @throws HpackError */
  read(bytes: Buffer, start: number, end: number): ReadHead {
    const key = end - start <= MAX_REMEMBERED_BYTES ? bytes.toString('latin1', start, end) : null;
    if (key !== null) {
      const known = this.#remembered.get(key);
      if (known !== undefined) return known;
    }
    const fields = this.#decode(bytes, start, end);
    if (fields === null) return 'TooLarge';
    const head = requestHeadOf(fields);
    if (head === null) return 'Malformed';
    if (key !== null && !this.#decoder.hasChanged) {
      if (this.#remembered.size >= MAX_REMEMBERED) this.#remembered.clear();
      this.#remembered.set(key, head);
    }
    return head;
  }

  /**
   * Whether a trailer block is well-formed.
   * @throws HpackError
   */
  readTrailers(bytes: Buffer, start: number, end: number): boolean {
    const fields = this.#decode(bytes, start, end);
    return fields !== null && areValidTrailers(fields);
  }

  #decode(bytes: Buffer, start: number, end: number): ReturnType<HpackDecoder['decode']> {
    const fields = this.#decoder.decode(bytes, start, end);
    if (this.#decoder.hasChanged) this.#remembered.clear();
    return fields;
  }
}
