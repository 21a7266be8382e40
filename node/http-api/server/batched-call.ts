/** A call that is part of a batch. */

import { SEND_SINGLY_STATUS } from '../../../client/api/batch.ts';
import { isInMemory } from '../../admission/chunk.ts';
import { type Bytes, joinBytes } from '../../admission/spliced-bytes.ts';
import { totalBytes } from '../../store/read/index.ts';
import type { BatchResponse } from './batch-response.ts';
import { Call, type CallRequest } from './call.ts';
import type { ApiContext } from './context.ts';
import { bodyTooLarge } from './errors.ts';
import { jsonChunks } from './paged-json.ts';

/** The batch has paid for the HTTP objects. */
const OVERHEAD_BYTES = 2 << 10;

export class BatchedCall extends Call {
  readonly #body: Buffer;
  readonly #response: BatchResponse;
  readonly #index: number;

  constructor(
    api: ApiContext,
    request: CallRequest,
    route: string,
    body: Buffer,
    response: BatchResponse,
    index: number,
  ) {
    super(api, request, route);
    this.#body = body;
    this.#response = response;
    this.#index = index;
    response.cancelOnClose(this.clientRequest);
  }

  get isWanted(): boolean {
    return this.clientRequest.outcome === null;
  }

  admit(): void {
    this.enter(OVERHEAD_BYTES + this.request.url!.length);
  }

  async readBody(maxBytes: number): Promise<Buffer> {
    if (this.#body.length > maxBytes) throw bodyTooLarge(maxBytes);
    this.clientRequest.requestBytes = this.#body.length;
    this.clientRequest.hold(this.#body.length);
    // A value that outlives the call must not keep the whole batch in memory.
    return Buffer.from(this.#body);
  }

  send(status: number, headers: string[], body: string | Buffer | Bytes[]): void {
    const sizeBytes = Array.isArray(body) ? totalBytes(body) : Buffer.byteLength(body);
    if (!this.#response.hasSpaceFor(sizeBytes)) return this.sendEmpty(SEND_SINGLY_STATUS, []);
    this.clientRequest.responseBytes = sizeBytes;
    this.clientRequest.end(status);
    this.leave();
    this.observe(status);
    const bytes = Array.isArray(body) ? joinBytes(body) : typeof body === 'string' ? Buffer.from(body) : body;
    this.#response.add({ call: this.#index, status, headers, body_bytes: sizeBytes }, bytes);
  }

  sendEmpty(status: number, headers: string[]): void {
    this.send(status, headers, '');
  }

  pagedJson(body: object, headers: readonly string[] = []): void {
    const chunks = jsonChunks(body);
    if (isInMemory(chunks)) this.send(200, ['Content-Type', 'application/json', ...headers], chunks);
    else this.sendEmpty(SEND_SINGLY_STATUS, []);
  }

  protected abandon(): void {
    this.clientRequest.end('Canceled');
    this.leave();
  }
}
