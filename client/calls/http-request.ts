/** A request to a member, and its encoding for `fetch`. */
import type { Kinds } from '../arguments.ts';
import type { RequestTimeouts } from './call-budget.ts';
import type { Expected } from './member-result.ts';

export const IDEMPOTENCY_HEADER = 'idempotency-key';

export type Request = RequestTimeouts & {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly path: string;
  readonly query?: URLSearchParams;
  readonly headers?: Readonly<Record<string, string>>;
  /** The request body. An object is sent as JSON. */
  readonly body?: string | Uint8Array<ArrayBuffer> | object;
  /** Whether the request can be retried after an unknown outcome. */
  readonly isRepeatable: boolean;
  /**
   * Whether the request is read-only although its method is not GET. A lost response is then not reported as an unknown
   * outcome.
   */
  readonly isReadOnly?: boolean;
  /** Whether the member may wait for a leader and a quorum. If so, the request includes a timeout for that wait. */
  readonly mayWait?: boolean;
  /** What identifies a member's result. Default: JSON with a `revision`. */
  readonly expects?: Expected;
  /** Whether an attempt times out even while its JSON result keeps arriving. */
  readonly ignoresProgress?: boolean;
  /** The options that the call accepts. Default: `callOptions`. */
  readonly takes?: Kinds;
};

export function encodeUrl(endpoint: string, request: Request, memberTimeoutMs: number): string {
  const query = new URLSearchParams(request.query);
  if (request.mayWait === true) query.set('timeout', String(memberTimeoutMs / 1000));
  const parameters = query.toString();
  return `${endpoint}${request.path}${parameters === '' ? '' : `?${parameters}`}`;
}

export function encodeHeaders({ body, headers = {} }: Request): Readonly<Record<string, string>> {
  if (body === undefined) return headers;
  return { 'content-type': isRaw(body) ? 'application/octet-stream' : 'application/json', ...headers };
}

function isRaw(body: NonNullable<Request['body']>): body is string | Uint8Array<ArrayBuffer> {
  return typeof body === 'string' || ArrayBuffer.isView(body);
}

export function encodeBody(request: Request): string | Uint8Array<ArrayBuffer> | null {
  if (request.body === undefined) return null;
  return isRaw(request.body) ? request.body : JSON.stringify(request.body);
}
