/**
 * One call of the API, whether it has its own request (`Exchange`) or is part of a batch (`BatchedCall`). Each call is
 * admitted, authorized and measured on its own.
 */

import { randomUUID } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { ApiErrorCode } from '../../../client/api/errors.ts';
import { PRIMARY_PARAMETER } from '../../../client/api/headers.ts';
import { PLACEHOLDER_TOKEN } from '../../../client/api/placeholder-token.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import type { ClientRequest } from '../../admission/client-request.ts';
import type { Bytes } from '../../admission/spliced-bytes.ts';
import { maxHeldResultBytes } from '../../admission/streamed-response.ts';
import { certificateOf, findCertificateProblem } from '../../http2/client-certificate.ts';
import { clientConnectionOf } from '../../http2/port-sharing.ts';
import type { AuthorizedMember } from '../../server/auth/authorized-member.ts';
import { bearerToken, hasAdminToken } from './admin-auth.ts';
import type { ApiContext } from './context.ts';
import { ClientGone, errorBody, httpStatusOf, isTransientError } from './errors.ts';
import { parseQuery, type Query } from './query.ts';

export type CallRequest = Pick<IncomingMessage, 'method' | 'url' | 'headers' | 'socket'>;

const ADMIN_TOKEN_IS_NO_USER =
  'the admin token does not authorize this call: authentication is enabled, so log in as a user with permission on the keys';

export abstract class Call {
  readonly api: ApiContext;
  readonly request: CallRequest;
  /** The route template, used as the metrics label. */
  readonly route: string;
  readonly path: string;
  readonly clientRequest: ClientRequest;
  readonly #queryText: string | null;
  readonly #startedMs: number = performance.now();
  #member: AuthorizedMember | null = null;
  #isAdmitted = false;

  constructor(api: ApiContext, request: CallRequest, route: string) {
    this.api = api;
    this.request = request;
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
  }

  /** Whether the client still waits for the result. */
  abstract get isWanted(): boolean;

  /** Admits the call before its body is read. Throws `overloaded` or `permission_denied`. */
  abstract admit(): void;

  /**
   * Throws `too_large`, `overloaded`, or `ClientGone`.
   * @param costFactor the memory that each byte needs, including its parsed form
   */
  abstract readBody(maxBytes: number, costFactor?: number): Promise<Buffer>;

  /** Sends the result. `headers` alternates names and values, and is modified in place. */
  abstract send(status: number, headers: string[], body: string | Buffer | Bytes[]): void;

  abstract sendEmpty(status: 204 | 304, headers: string[]): void;

  /** Sends a successful result that may contain `PagedList`s. */
  abstract pagedJson(body: object, headers?: readonly string[]): void;

  /** Ends the call without a result. */
  protected abstract abandon(): void;

  /** The member, restricted to the caller's permissions. */
  get member(): AuthorizedMember {
    this.#member ??= this.api.authorize(
      {
        token: () => this.#token,
        certificateName: () => certificateOf(this.request).user,
        nowMs: Date.now,
        tokens: this.api.tokens,
        areRequired: this.api.requiresAuth === true,
        certificateProblem: this.api.requiresCertificate ? findCertificateProblem(this.request) : null,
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

  /** Whether a cluster that is not the primary must refuse this read. */
  get needsPrimary(): boolean {
    return this.request.headers.accept?.includes(PRIMARY_PARAMETER) === true;
  }

  /** Call before parsing or other work on the request's input. */
  takeTurn(): Promise<void> | undefined {
    return this.api.member.admission.scheduler.turn(this.clientRequest.client);
  }

  /** @param overheadBytes the memory of the call without its body */
  protected enter(overheadBytes: number): void {
    this.clientRequest.hold(overheadBytes);
    this.api.counts.enterRequest(this.clientRequest.client);
    this.#isAdmitted = true;
  }

  /** For a read whose result goes to `pagedJson`. */
  get maxHeldBytes(): number {
    return maxHeldResultBytes(this.api.member.admission.memory);
  }

  refuse(code: ApiErrorCode, message: string, detail: RequestError['detail'] = {}, headers: string[] = []): void {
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
      this.abandon();
    } else {
      const errorId = randomUUID();
      const fields = { error_id: errorId, method: this.request.method, route: this.route, err: error };
      this.api.log('error', 'api_request_failed', fields);
      this.refuse('internal', `internal error: see this member's log for error ID ${errorId}`);
    }
  }

  protected get isAdmitted(): boolean {
    return this.#isAdmitted;
  }

  protected recheckPermission(): void {
    this.#member?.recheck();
  }

  protected leave(): void {
    if (!this.#isAdmitted) return;
    this.#isAdmitted = false;
    this.api.counts.leaveRequest(this.clientRequest.client);
  }

  protected observe(status: number): void {
    if (this.clientRequest.isEnvelope) return;
    const seconds = (performance.now() - this.#startedMs) / 1000;
    this.api.metrics.observeRequest(this.request.method!, this.route, status, seconds);
  }
}
