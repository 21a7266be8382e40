/** A request's method, target and headers, parsed from its header block (RFC 9113, section 8.3.1). */

import { ConnectionError } from './errors.ts';
import { HpackDecoder } from './hpack/decoder.ts';
import type { HeaderField } from './hpack/header-field.ts';
import { ErrorCode } from './protocol.ts';

export type RequestHead = {
  readonly method: string;
  /** The request's path; empty for CONNECT. */
  readonly path: string;
  /** The `:authority` pseudo-header; null if absent, even when there is a `host` header. */
  readonly authority: string | null;
  /** The regular headers. Repeated headers are joined with commas. */
  readonly headers: Readonly<Record<string, string>>;
  /** Null if the request has no content-length. */
  readonly contentLength: number | null;
};

const DIGITS = /^\d{1,15}$/;

/** Returns null if the request is malformed (section 8.1.1). */
export function requestHeadOf(fields: readonly HeaderField[]): RequestHead | null {
  const pseudo: { method?: string; scheme?: string; path?: string; authority?: string } = {};
  // No prototype, because the names come from the peer and must not match inherited properties.
  const headers: Record<string, string> = Object.create(null) as Record<string, string>;
  let isPastPseudo = false;
  for (const { name, value, isPseudo, isValid } of fields) {
    if (!isValid) return null;
    if (!isPseudo) {
      isPastPseudo = true;
      const before = headers[name];
      headers[name] = before === undefined ? value : `${before}, ${value}`;
      continue;
    }
    const key = pseudoKeys.get(name);
    if (isPastPseudo || key === undefined || pseudo[key] !== undefined) return null;
    pseudo[key] = value;
  }
  const { method, scheme, path, authority } = pseudo;
  const isConnect = method === 'CONNECT';
  const isComplete = isConnect
    ? scheme === undefined && path === undefined && authority !== undefined
    : method !== undefined && scheme !== undefined && path !== undefined && path !== '';
  if (!isComplete) return null;
  const length = headers['content-length'];
  if (length !== undefined && !DIGITS.test(length)) return null;
  const contentLength = length === undefined ? null : Number(length);
  return { method: method!, path: path ?? '', authority: authority ?? null, headers, contentLength };
}

/** Trailers may contain any valid field except pseudo-headers (section 8.1). */
export function areValidTrailers(fields: readonly HeaderField[]): boolean {
  return fields.every(({ isValid, isPseudo }) => isValid && !isPseudo);
}

const pseudoKeys: ReadonlyMap<string, 'method' | 'scheme' | 'path' | 'authority'> = new Map([
  [':method', 'method'],
  [':scheme', 'scheme'],
  [':path', 'path'],
  [':authority', 'authority'],
]);

const MAX_CONTINUATIONS = 32;

/**
 * Collects a request's header block, which may span multiple frames (RFC 9113, section 4.3). Its size is limited,
 * because an endless block would waste memory and CPU (CVE-2024-27316).
 */
export class HeaderBlock {
  readonly streamId: number;
  readonly isEndOfStream: boolean;
  readonly dependency: number | null;
  readonly #maxBytes: number;
  readonly #parts: Buffer[] = [];
  #bytes = 0;

  constructor(streamId: number, isEndOfStream: boolean, dependency: number | null, maxBytes: number) {
    this.streamId = streamId;
    this.isEndOfStream = isEndOfStream;
    this.dependency = dependency;
    this.#maxBytes = maxBytes;
  }

  /**
   * Adds a fragment.
   * @throws ConnectionError if the block is too large, because skipping it would desynchronize the HPACK tables
   */
  push(part: Buffer): void {
    this.#parts.push(part);
    this.#bytes += part.length;
    if (this.#bytes > this.#maxBytes || this.#parts.length > MAX_CONTINUATIONS) {
      throw new ConnectionError(ErrorCode.EnhanceYourCalm, 'header block has too many frames or bytes');
    }
  }

  join(): Buffer {
    return Buffer.concat(this.#parts);
  }
}

/**
 * The result of decoding a block. `Malformed` and `TooLarge` affect only one request, because the HPACK tables stay in
 * sync.
 */
type ReadHead = RequestHead | 'Malformed' | 'TooLarge';

const MAX_CACHED_HEADS = 64;
const MAX_CACHED_BLOCK_BYTES = 64;

/**
 * Decodes header blocks into request heads (method, target and headers), with a cache. Most of a client's header blocks
 * are the same few bytes of HPACK table references. So each distinct block is decoded once, and its immutable head is
 * reused.
 */
export class RequestHeads {
  readonly #decoder: HpackDecoder;
  /** Heads by encoded block, valid until the dynamic table changes. */
  readonly #cache = new Map<string, RequestHead>();

  constructor(maxTableBytes: number, maxListBytes: number) {
    this.#decoder = new HpackDecoder(maxTableBytes, maxListBytes);
  }

  /** @throws HpackError */
  read(bytes: Buffer, start: number, end: number): ReadHead {
    const key = end - start <= MAX_CACHED_BLOCK_BYTES ? bytes.toString('latin1', start, end) : null;
    if (key !== null) {
      const known = this.#cache.get(key);
      if (known !== undefined) return known;
    }
    const fields = this.#decode(bytes, start, end);
    if (fields === null) return 'TooLarge';
    const head = requestHeadOf(fields);
    if (head === null) return 'Malformed';
    if (key !== null && !this.#decoder.hasChanged) {
      if (this.#cache.size >= MAX_CACHED_HEADS) this.#cache.clear();
      this.#cache.set(key, head);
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
    if (this.#decoder.hasChanged) this.#cache.clear();
    return fields;
  }
}
