/** The client's errors. `code` is for programs, and `message` is for people. */
import type { ApiErrorBody, ApiErrorCode } from './api/errors.ts';

/**
 * The API's error codes, and those of the client:
 *
 * - `unreachable`: no response arrived. The request may have been applied, unless no connection was established.
 * - `invalid_answer`: the response did not come from Quorate but, for example, from a proxy.
 * - `lease_lost`: a held lease, lock or leadership was lost.
 * - `history_changed`: a watch cannot resume, because the cluster was recreated or rolled back.
 * - `invalid_value`: a value of a collection or of `liveValue` is not JSON, or does not match its schema.
 * - `callback_failed`: the `onChange` of a live collection or value has thrown.
 */
export type QuorateErrorCode =
  | ApiErrorCode
  | 'unreachable'
  | 'invalid_answer'
  | 'lease_lost'
  | 'history_changed'
  | 'invalid_value'
  | 'callback_failed';

export type QuorateErrorDetail = {
  /** The HTTP status, or 0 if there was no response. */
  status?: number;
  leader?: number;
  leaderUrl?: string;
  revision?: number;
  cause?: unknown;
};

export class QuorateError extends Error {
  readonly code: QuorateErrorCode;
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number;
  /** With `not_leader`: the leader's ID and client URL, if known. */
  readonly leader: number | null;
  readonly leaderUrl: string | null;
  /**
   * With `precondition_failed`: the key's modification revision, or 0 if it does not exist. With `key_not_found`: the
   * store's revision.
   */
  readonly revision: number | null;

  constructor(code: QuorateErrorCode, message: string, detail: QuorateErrorDetail = {}) {
    super(message, detail.cause === undefined ? undefined : { cause: detail.cause });
    this.name = 'QuorateError';
    this.code = code;
    this.status = detail.status ?? 0;
    this.leader = detail.leader ?? null;
    this.leaderUrl = detail.leaderUrl ?? null;
    this.revision = detail.revision ?? null;
  }
}

/** Thrown when a watch or read requests a compacted revision. Read the current state and continue from its revision. */
export class CompactedError extends QuorateError {
  /**
   * The oldest revision that can still be read. With `history_changed`, it is 1, the revision of an empty store. A
   * watch from there replays the whole new history, or fails with `compacted`.
   */
  readonly compactedRevision: number;

  constructor(message: string, compactedRevision: number, detail: QuorateErrorDetail = {}) {
    super('compacted', message, detail);
    this.name = 'CompactedError';
    this.compactedRevision = compactedRevision;
  }
}

/** A changed history has the same remedy as a compaction, so a handler for `CompactedError` covers both. */
export class HistoryChangedError extends CompactedError {
  override readonly code = 'history_changed';

  constructor(why: string) {
    // Not 0: a watch from revision 0 starts at the present, and would skip events.
    super(`the watch cannot resume: ${why}; read the keys again and start a new watch`, 1);
  }
}

/** A typed value is not JSON, or does not match its schema. The error quotes only its property names. */
export class InvalidValueError extends QuorateError {
  /** The whole key, with the collection's prefix. */
  readonly key: string;
  /** The paths of the first invalid fields, such as `limits.0.max`. Empty if the value is invalid as a whole. */
  readonly fields: readonly string[];

  constructor(key: string, problem: string, fields: readonly string[] = []) {
    super('invalid_value', `the value of '${key}' ${problem}`);
    this.name = 'InvalidValueError';
    this.key = key;
    this.fields = fields;
  }
}

/** A write was denied to a user whose roles allow no write on any key. */
export class ReadOnlyUserError extends QuorateError {}

/** Users or roles kept changing until a call's deadline. The client can log in again, so a later call can succeed. */
export class AuthChangingError extends QuorateError {
  constructor({ message, status }: QuorateError) {
    super('auth_outdated', message, { status });
  }
}

/** No member responded to a call, and the last endpoint refused the connection. */
export class ConnectionRefusedError extends QuorateError {
  constructor({ message, cause }: QuorateError) {
    super('unreachable', message, { cause });
  }
}

/** A proxy or another server responded with a body of its own, and with a status that means success. */
export class ForeignResponseError extends QuorateError {
  constructor(url: string, status: number, isWebPage: boolean) {
    const body = isWebPage ? 'a web page' : `HTTP ${status} with another body`;
    const advice = "check that this is a member's client port, and that no proxy shows a login or maintenance page";
    super('invalid_answer', `${url} returned ${body} instead of a Quorate response; ${advice}`, { status });
  }
}

export function isLeaseGone(error: unknown): boolean {
  return error instanceof QuorateError && error.code === 'lease_not_found';
}

/** Converts an error response to an error. `body` is its parsed JSON, of any shape, or null if it was not JSON. */
export function errorFromResponse(status: number, body: unknown, url: string): QuorateError {
  if (isGatewayError(body)) return errorOfLogIn(status, body.message.replace(/^etcdserver: /, ''), url);
  if (!isErrorBody(body)) {
    const advice =
      status === 413
        ? 'raise the request size limit of the proxy in front of the member'
        : "check that this is a member's client port";
    const message = `${url} returned HTTP ${status} without a Quorate error body; ${advice}`;
    return new QuorateError('invalid_answer', message, { status });
  }
  const { code, message, leader, leader_url, revision, compacted_revision } = body.error;
  const detail: QuorateErrorDetail = { status };
  if (leader !== undefined) detail.leader = leader;
  if (leader_url !== undefined) detail.leaderUrl = leader_url;
  if (revision !== undefined) detail.revision = revision;
  if (code === 'compacted') return new CompactedError(message, compacted_revision ?? 0, detail);
  if (body.error.is_user_read_only) return new ReadOnlyUserError(code, message, detail);
  return new QuorateError(code, message, detail);
}

/**
 * The highest gRPC status code. It distinguishes gateway errors from Kubernetes errors, which have the same shape but
 * use HTTP statuses as codes.
 */
const LAST_GRPC_CODE = 16;

/**
 * Maps statuses of the etcd gateway to error codes. Only logins use this table, so any other status means
 * `unauthenticated`.
 */
const GATEWAY_CODES: Readonly<Record<number, QuorateErrorCode>> = {
  429: 'overloaded',
  503: 'not_ready',
  504: 'timeout',
};

/** The gateway has no error codes. node/store/commands/refusal-phrases.ts keeps this text stable. */
export const REPLACED_REFUSAL: RegExp = /this cluster was replaced by cluster/;

function errorOfLogIn(status: number, refusal: string, url: string): QuorateError {
  if (refusal === 'no leader')
    return new QuorateError('no_leader', `${url} has no leader, and logging in requires one`, { status });
  if (REPLACED_REFUSAL.test(refusal)) return new QuorateError('replaced', refusal, { status });
  return new QuorateError(GATEWAY_CODES[status] ?? 'unauthenticated', refusal, { status });
}

function isGatewayError(body: unknown): body is { message: string } {
  if (typeof body !== 'object' || body === null || !('message' in body && 'code' in body)) return false;
  return typeof body.message === 'string' && typeof body.code === 'number' && body.code <= LAST_GRPC_CODE;
}

function isErrorBody(body: unknown): body is ApiErrorBody {
  if (typeof body !== 'object' || body === null || !('error' in body)) return false;
  const { error } = body;
  return (
    typeof error === 'object' &&
    error !== null &&
    'code' in error &&
    typeof error.code === 'string' &&
    'message' in error
  );
}
