/**
 * One request and its response. Every response goes through this class, which then removes the request from the count
 * of in-flight requests and records its metrics.
 */

import { randomUUID } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { ApiErrorCode } from '../../../client/api/errors.ts';
import { PLACEHOLDER_TOKEN } from '../../../client/api/placeholder-token.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { isInMemory } from '../../admission/chunk.ts';
import type { ClientRequest } from '../../admission/client-request.ts';
import { type Bytes, joinBytes } from '../../admission/spliced-bytes.ts';
import { maxHeldResultBytes, streamChunks } from '../../admission/streamed-response.ts';
import { LARGE_RESPONSE_BYTES } from '../../admission/transfer.ts';
import { certificateOf } from '../../http2/client-certificate.ts';
import { Http1Output } from '../../http2/http1-output.ts';
import { clientConnectionOf, requestOverheadBytes } from '../../http2/port-sharing.ts';
import { assertSameOrigin } from '../../http2/same-origin.ts';
import type { AuthorizedMember } from '../../server/auth/authorized-member.ts';
import { totalBytes } from '../../store/read/index.ts';
import { bearerToken, hasAdminToken } from './admin-auth.ts';
import type { ApiContext } from './context.ts';
import { ClientGone, errorBody, httpStatusOf, isTransientError } from './errors.ts';
import { jsonChunks } from './paged-json.ts';
import { parseQuery, type Query } from './query.ts';
import { awaitsContinue, DRAINABLE_BYTES } from './unread-body.ts';

/** Up to this body size, joining headers and body into one string is cheaper than two writes. */
const oneWriteBytes = 8 * 1024;

/** A small request needs no second turn for its body. */
const SMALL_BODY_BYTES = 8 << 10;

const ADMIN_TOKEN_IS_NO_USER =
  'the admin token does not authorize this call: authentication is enabled, so log in as a user with permission on the keys';

export class Exchange {
  readonly api: ApiContext;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** The route template, used as the metrics label. */
  readonly route: string;
  readonly path: string;
  readonly clientRequest: ClientRequest;
  readonly #queryText: string | null;
  readonly #startedMs: number = performance.now();
  #member: AuthorizedMember | null = null;
  #isAdmitted = false;

  constructor(api: ApiContext, request: IncomingMessage, response: ServerResponse, route: string) {
    this.api = api;
    this.request = request;
    this.response = response;
    this.route = route;
    const url = request.url!;
    const mark = url.indexOf('?');
    this.path = mark < 0 ? url : url.slice(0, mark);
    this.#queryText = mark < 0 ? null : url.slice(mark + 1);
    const { admission } = api.member;
    this.clientRequest = admission.begin(
      admission.clients.of(clientConnectionOf(request)),
      `${request.method} ${route}`,
    );
    response.on('close', () => this.clientRequest.end(response.writableFinished ? response.statusCode : 'Canceled'));
  }

  /** The member, restricted to the caller's permissions. */
  get member(): AuthorizedMember {
    this.#member ??= this.api.authorize(
      {
        token: () => this.#token,
        certificateName: () => certificateOf(this.request).user,
        nowMs: Date.now,
        tokens: this.api.tokens,
        areRequired: this.api.requiresAuth === true,
      },
      this.clientRequest,
    );
    return this.#member;
  }

  /** The status must be available without a quorum, and therefore without a login. */
  get #token(): string | undefined {
    const token = bearerToken(this.request.headers.authorization) ?? undefined;
    return token === PLACEHOLDER_TOKEN && this.route === '/v1/status' ? undefined : token;
  }

  query(known: ReadonlySet<string>): Query {
    return parseQuery(this.#queryText, known);
  }

  get isRead(): boolean {
    return this.request.method === 'GET' || this.request.method === 'HEAD';
  }

  /** Call before parsing or other work on the request's input. */
  takeTurn(): Promise<void> | undefined {
    return this.api.member.admission.scheduler.turn(this.clientRequest.client);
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

  /** Admits the request before its body is read. Throws `overloaded` or `permission_denied`. */
  admit(): void {
    if (!this.isRead) assertSameOrigin(this.request.headers);
    this.clientRequest.hold(requestOverheadBytes(this.request));
    this.api.counts.enterRequest(this.clientRequest.client);
    this.#isAdmitted = true;
  }

  json(status: number, body: unknown): void {
    // A write has taken effect by now, so it must not be reported as refused.
    if (this.isRead) this.#member?.recheck();
    this.send(status, ['Content-Type', 'application/json'], JSON.stringify(body));
  }

  /** Sends a successful response that may contain `PagedList`s. */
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

  /** For a read whose result goes to `pagedJson`. */
  get maxHeldBytes(): number {
    return maxHeldResultBytes(this.api.member.admission.memory);
  }

  /** Sends a response. `headers` alternates names and values, and is modified in place. */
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
      if (sizeBytes > LARGE_RESPONSE_BYTES && this.#isAdmitted) {
        const output = new Http1Output(response, this.api.member.admission.memory, this.clientRequest.client);
        output
          .end(typeof body === 'string' ? [Buffer.from(body)] : [body].flat())
          .catch(this.clientRequest.client.contain);
      } else {
        endWith(response, Array.isArray(body) ? joinBytes(body) : body, sizeBytes);
      }
    }
    this.#leave();
    this.#observe(status);
  }

  /** Sends a response without a body. */
  sendEmpty(status: 204 | 304, headers: string[]): void {
    if (!this.response.destroyed) {
      this.writeHead(status, headers);
      this.response.end();
    }
    this.#leave();
    this.#observe(status);
  }

  /** Starts a streaming response. For the request limit and metrics, the request ends here. */
  beginStream(status: number, headers: string[]): void {
    this.writeHead(status, headers);
    this.response.flushHeaders();
    this.clientRequest.isStream = true;
    this.#leave();
    this.#observe(status);
  }

  refuse(code: ApiErrorCode, message: string, detail: RequestError['detail'] = {}, headers: string[] = []): void {
    if (this.response.headersSent) {
      // The status is already sent, so only a broken connection can signal that the response is incomplete.
      this.response.destroy();
      return;
    }
    headers.push('Content-Type', 'application/json');
    const token = bearerToken(this.request.headers.authorization);
    if (token !== null && (code === 'unauthenticated' || code === 'auth_outdated')) {
      this.clientRequest.authFailure = { kind: 'Token', token, reason: message };
    }
    if (isTransientError(code)) headers.push('Retry-After', '1');
    if (code === 'unauthenticated') headers.push('WWW-Authenticate', 'Bearer realm="quorate administration"');
    this.send(httpStatusOf(code), headers, JSON.stringify(errorBody(code, message, detail)));
  }

  /** Like `fail`, but with a clearer message if the caller sent the admin token to a route that requires a user. */
  async failExplained(error: unknown): Promise<void> {
    const { member, adminAuth, log } = this.api;
    const isAdminToken =
      error instanceof RequestError &&
      error.code === 'unauthenticated' &&
      member.auth().isEnabled &&
      (await hasAdminToken(this.request.headers.authorization, adminAuth.tokenFile, log));
    this.fail(isAdminToken ? new RequestError('unauthenticated', ADMIN_TOKEN_IS_NO_USER) : error);
  }

  /** Responds with an error. It never throws, because it is the last handler of a request. */
  fail(error: unknown): void {
    this.clientRequest.client.guard(() => this.#fail(error))();
  }

  #fail(error: unknown): void {
    if (error instanceof RequestError) {
      this.clientRequest.noteFailure(error);
      this.refuse(error.code, error.message, error.detail);
    } else if (error instanceof ClientGone) {
      this.response.destroy();
      this.#leave();
    } else {
      const errorId = randomUUID();
      const fields = { error_id: errorId, method: this.request.method, route: this.route, err: error };
      this.api.log('error', 'api_request_failed', fields);
      this.refuse('internal', `internal error: see this member's log for error ID ${errorId}`);
    }
  }

  protected writeHead(status: number, headers: string[]): void {
    const { streams, mover } = this.api;
    if (streams.isClosing || mover.isMoving || this.#cannotDrain()) headers.push('Connection', 'close');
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

  #leave(): void {
    if (!this.#isAdmitted) return;
    this.#isAdmitted = false;
    this.api.counts.leaveRequest(this.clientRequest.client);
  }

  #observe(status: number): void {
    const seconds = (performance.now() - this.#startedMs) / 1000;
    this.api.metrics.observeRequest(this.request.method!, this.route, status, seconds);
  }
}

/**
 * Sends the body. Node sends the headers and a string body in one write, but needs two writes for a buffer. So a small
 * buffer is converted to a string in Latin-1, the cheapest encoding.
 */
function endWith(response: ServerResponse, body: string | Buffer, sizeBytes: number): void {
  if (typeof body === 'string') response.end(body, sizeBytes === body.length ? 'latin1' : 'utf8');
  else if (sizeBytes <= oneWriteBytes) response.end(body.toString('latin1'), 'latin1');
  else response.end(body);
}
