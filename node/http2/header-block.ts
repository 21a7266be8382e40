/**
 * Collects a request's header block, which may span multiple frames (RFC 9113, section 4.3). Its size is limited,
 * because an endless block would waste memory and CPU (CVE-2024-27316).
 */
import { ConnectionError } from './errors.ts';
import { ErrorCode } from './protocol.ts';

const MAX_CONTINUATIONS = 32;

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
