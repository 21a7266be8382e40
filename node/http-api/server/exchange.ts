/** A call that has an HTTP request and response of its own. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { BATCH_HEADER } from '../../../client/api/batch.ts';
import { isInMemory } from '../../admission/chunk.ts';
import { type Bytes, joinBytes } from '../../admission/spliced-bytes.ts';
import { streamChunks } from '../../admission/streamed-response.ts';
import { LARGE_RESPONSE_BYTES } from '../../admission/transfer.ts';
import { Http1Output } from '../../http2/http1-output.ts';
import { requestOverheadBytes } from '../../http2/port-sharing.ts';
import { assertSameOrigin } from '../../http2/same-origin.ts';
import { totalBytes } from '../../store/read/index.ts';
import { Call } from './call.ts';
import type { ApiContext } from './context.ts';
import { jsonChunks } from './paged-json.ts';
import { receiveBody } from './receive-body.ts';
import { awaitsContinue, DRAINABLE_BYTES } from './unread-body.ts';

/** A small request needs no second turn for its body. */
const SMALL_BODY_BYTES = 8 << 10;

/** The responses of these routes announce that their calls can be batched. */
const BATCHABLE_ROUTES: ReadonlySet<string> = new Set(['/v1/kv/:key', '/v1/kv', '/v1/txn', '/v1/increment']);

export class Exchange extends Call {
  declare readonly request: IncomingMessage;
  readonly response: ServerResponse;

  constructor(api: ApiContext, request: IncomingMessage, response: ServerResponse, route: string) {
    super(api, request, route);
    this.response = response;
    response.on('close', () => this.clientRequest.end(response.writableFinished ? response.statusCode : 'Canceled'));
  }

  get isWanted(): boolean {
    return !this.response.destroyed;
  }

  /** Lets the body flow, in the client's turns. Otherwise hundreds of uploads would fill one event loop iteration. */
  receiveBodyInTurns(): void {
    const { request } = this;
    let receivedBytes = 0;
    request.on('data', (chunk: Buffer) => {
      receivedBytes += chunk.length;
      const turn = receivedBytes <= SMALL_BODY_BYTES ? undefined : this.takeTurn();
      if (turn === undefined) return;
      request.pause();
      void turn.then(() => request.resume());
    });
    // When the response ends, Node discards a body that has no reader yet, at full speed.
    request.read(0);
  }

  readBody(maxBytes: number, costFactor?: number): Promise<Buffer> {
    return receiveBody(this, maxBytes, costFactor);
  }

  admit(): void {
    if (!this.isRead) assertSameOrigin(this.request.headers);
    this.enter(requestOverheadBytes(this.request));
  }

  json(status: number, body: unknown): void {
    // A write has taken effect by now, so it must not be reported as refused.
    if (this.isRead) this.recheckPermission();
    this.send(status, ['Content-Type', 'application/json'], JSON.stringify(body));
  }

  pagedJson(body: object, headers: readonly string[] = []): void {
    const chunks = jsonChunks(body);
    const allHeaders = ['Content-Type', 'application/json', ...headers];
    if (isInMemory(chunks)) return this.send(200, allHeaders, chunks);
    const { response, clientRequest } = this;
    const { memory, clock } = this.api.member.admission;
    clientRequest.responseBytes = totalBytes(chunks);
    allHeaders.push('X-Content-Type-Options', 'nosniff', 'Content-Length', String(clientRequest.responseBytes));
    this.beginStream(200, allHeaders);
    const output = new Http1Output(response, memory, clientRequest.client);
    streamChunks(chunks, clientRequest, clock, (chunk) => output.write(chunk))
      .then(
        () => response.end(),
        // A response to a pipelined request may not have the socket yet.
        () => this.request.socket.destroy(),
      )
      .catch(clientRequest.client.contain);
  }

  send(status: number, headers: string[], body: string | Buffer | Bytes[]): void {
    const { response } = this;
    const sizeBytes = Array.isArray(body) ? totalBytes(body) : Buffer.byteLength(body);
    this.clientRequest.responseBytes = sizeBytes;
    // The response takes over the request's memory.
    this.clientRequest.end(status);
    if (!response.destroyed) {
      headers.push('X-Content-Type-Options', 'nosniff', 'Content-Length', String(sizeBytes));
      this.writeHead(status, headers);
      // Probes are never admitted, and must work even if the budget is spent.
      if (sizeBytes > LARGE_RESPONSE_BYTES && this.isAdmitted) {
        const output = new Http1Output(response, this.api.member.admission.memory, this.clientRequest.client);
        output
          .end(typeof body === 'string' ? [Buffer.from(body)] : [body].flat())
          .catch(this.clientRequest.client.contain);
      } else {
        endWith(response, Array.isArray(body) ? joinBytes(body) : body, sizeBytes);
      }
    }
    this.leave();
    this.observe(status);
  }

  sendEmpty(status: 204 | 304, headers: string[]): void {
    if (!this.response.destroyed) {
      this.writeHead(status, headers);
      this.response.end();
    }
    this.leave();
    this.observe(status);
  }

  /** Starts a streaming response. For the request limit and metrics, the request ends here. */
  beginStream(status: number, headers: string[]): void {
    this.writeHead(status, headers);
    this.response.flushHeaders();
    this.clientRequest.isStream = true;
    this.leave();
    this.observe(status);
  }

  override refuse(...refusal: Parameters<Call['refuse']>): void {
    // If the status is already sent, only a broken connection can signal that the response is incomplete.
    if (this.response.headersSent) this.response.destroy();
    else super.refuse(...refusal);
  }

  protected abandon(): void {
    this.response.destroy();
    this.leave();
  }

  protected writeHead(status: number, headers: string[]): void {
    const { streams, mover } = this.api;
    if (streams.isClosing || mover.isMoving || this.#cannotDrain()) headers.push('Connection', 'close');
    if (BATCHABLE_ROUTES.has(this.route)) headers.push(BATCH_HEADER, '1');
    if (this.needsPrimary) headers.push('Vary', 'Accept');
    // A cached response would make a linearizable read stale.
    if (!headers.includes('Cache-Control')) headers.push('Cache-Control', 'no-store');
    if (!this.request.complete && this.request.readableFlowing === null) this.receiveBodyInTurns();
    this.response.writeHead(status, headers);
  }

  /** Whether closing the connection is better than draining the rest of the request body. */
  #cannotDrain(): boolean {
    const { request } = this;
    if (request.complete || this.isRead) return false;
    return awaitsContinue(request) || Number(request.headers['content-length'] ?? 0) > DRAINABLE_BYTES;
  }
}

/**
 * Sends a small buffer as a string in Latin-1, the cheapest encoding. Node sends that in one write with the headers,
 * and a response that waits then pins no leaf of the range cache.
 */
function endWith(response: ServerResponse, body: string | Buffer, sizeBytes: number): void {
  if (typeof body === 'string') response.end(body, sizeBytes === body.length ? 'latin1' : 'utf8');
  else if (sizeBytes <= LARGE_RESPONSE_BYTES) response.end(body.toString('latin1'), 'latin1');
  else response.end(body);
}
