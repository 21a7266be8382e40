/** A request to a member, and its encoding for `fetch`. */
import type { Kinds } from '../arguments.ts';
import type { RequestTimeouts } from './call-budget.ts';
import type { Expected } from './member-result.ts';
import type { PrimarySearch } from './primary.ts';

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
  /** Whether the request is a linearizable read or a watch, which a standby would serve from outdated data. */
  readonly needsPrimary?: boolean;
  /** How long the call tries other endpoints after a refusal of a cluster that is not the primary. */
  readonly primarySearch?: PrimarySearch | undefined;
  /** Whether the member may wait for a leader and a quorum. If so, the request includes a timeout for that wait. */
  readonly mayWait?: boolean;
  /** Whether the request may share a batch with concurrent ones. It must be repeatable. */
  readonly isBatchable?: boolean;
  /** The field of `GET /v1/uploads` that limits the body. */
  readonly bodyLimit?: 'max_value_bytes' | 'max_json_bytes';
  /** What identifies a member's result. Default: JSON with a `revision`. */
  readonly expects?: Expected;
  /** Whether an attempt times out even while its JSON result keeps arriving. */
  readonly ignoresProgress?: boolean;
  /** The options that the call accepts. Default: `callOptions`. */
  readonly takes?: Kinds;
};

/** Returns the path with its query. */
export function encodeTarget({ path, query, mayWait }: Request, memberTimeoutMs: number): string {
  const parameters = query?.toString() ?? '';
  if (mayWait !== true) return parameters === '' ? path : `${path}?${parameters}`;
  return `${path}?${parameters}${parameters === '' ? '' : '&'}timeout=${memberTimeoutMs / 1000}`;
}

export function encodeHeaders({ body, headers = {} }: Request): Readonly<Record<string, string>> {
  if (body === undefined) return headers;
  return { 'content-type': isRaw(body) ? 'application/octet-stream' : 'application/json', ...headers };
}

function isRaw(body: NonNullable<Request['body']>): body is string | Uint8Array<ArrayBuffer> {
  return typeof body === 'string' || ArrayBuffer.isView(body);
}

export type Body = string | Uint8Array<ArrayBuffer> | null;

export function encodeBody(request: Request): Body {
  if (request.body === undefined) return null;
  return isRaw(request.body) ? request.body : JSON.stringify(request.body);
}
