/** The table of all API errors, with their HTTP status and documentation. */
import type { ApiErrorBody, ApiErrorCode } from '../../../client/api/errors.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';

type ErrorEntry = { readonly status: number; readonly meaning: string };

/** Errors by code. A test checks that docs/reference/http-api.md matches this table. */
export const errorTable: Readonly<Record<ApiErrorCode, ErrorEntry>> = {
  invalid_request: { status: 400, meaning: 'The request is malformed.' },
  duplicate_key: { status: 400, meaning: 'A transaction branch writes one key twice.' },
  future_revision: { status: 400, meaning: 'The revision does not exist yet.' },
  unauthenticated: { status: 401, meaning: 'The token or certificate is missing or invalid.' },
  permission_denied: { status: 403, meaning: 'The caller lacks a permission, or a cross-origin page tried to write.' },
  key_not_found: { status: 404, meaning: 'The key does not exist.' },
  lease_not_found: { status: 404, meaning: 'The lease has ended, or never existed.' },
  member_not_found: { status: 404, meaning: 'No member has this ID.' },
  not_found: { status: 404, meaning: 'The path is unknown.' },
  method_not_allowed: { status: 405, meaning: '`Allow` lists the supported methods.' },
  lease_exists: { status: 409, meaning: 'The lease ID is in use.' },
  member_exists: { status: 409, meaning: 'The name, address or incarnation is in use.' },
  config_index_mismatch: { status: 409, meaning: 'The membership has changed. Read it again.' },
  configuration_pending: { status: 409, meaning: 'A membership change is in progress, or the leader is new.' },
  configuration_joint: { status: 409, meaning: 'The cluster is in joint consensus.' },
  not_a_learner: { status: 409, meaning: 'Only a learner can be promoted.' },
  learner_not_in_sync: { status: 409, meaning: 'The learner is too far behind.' },
  last_voter: { status: 409, meaning: 'No voter would remain.' },
  quorum_at_risk: { status: 409, meaning: 'The reachable voters would not be a quorum.' },
  auth_refused: { status: 409, meaning: 'This change to users or roles is not allowed.' },
  auth_outdated: { status: 409, meaning: 'Users or roles changed meanwhile. Retry, with a new token if it is a JWT.' },
  grant_conflict: { status: 409, meaning: 'The member has accepted another bootstrap, join or recovery record.' },
  transfer_failed: { status: 409, meaning: 'The leadership transfer timed out.' },
  not_parked: { status: 409, meaning: 'The member already belongs to a cluster.' },
  follower: {
    status: 409,
    meaning: 'A standby rejects writes, and reads during a copy or with `Accept: */*; role=primary`.',
  },
  replaced: { status: 409, meaning: 'Another cluster has [replaced](standby.md#replaced-clusters) this one.' },
  retry_unsafe: { status: 409, meaning: 'The former source may have applied an earlier attempt.' },
  revision_mismatch: { status: 409, meaning: 'A replication request expects another revision.' },
  limit_reached: { status: 409, meaning: 'The write exceeds a key or byte quota.' },
  not_a_counter: { status: 409, meaning: 'An incremented value is not a decimal integer.' },
  counter_overflow: { status: 409, meaning: 'The sum would be beyond ±(2^53 - 1).' },
  compacted: { status: 410, meaning: 'The revision is compacted. Continue from the current state.' },
  entries_gone: { status: 410, meaning: 'The log starts at `first_index`. Use another member, or a new snapshot.' },
  precondition_failed: { status: 412, meaning: 'A condition failed. `revision` is the key’s, or 0 if it is missing.' },
  too_large: { status: 413, meaning: 'A [size limit](#limits) is exceeded.' },
  not_leader: { status: 421, meaning: 'With `forward=false`, use `leader_url`.' },
  idempotency_key_reused: { status: 422, meaning: 'A different request has used the key.' },
  overloaded: { status: 429, meaning: 'The member has too much in flight.' },
  too_many_idempotency_keys: { status: 429, meaning: 'The store cannot retain more responses.' },
  rate_limited: { status: 429, meaning: 'The write exceeds a rate quota.' },
  internal: { status: 500, meaning: 'Search the member’s log for the ID in the message.' },
  corrupt: { status: 500, meaning: 'A CORRUPT alarm blocks writes.' },
  no_leader: { status: 503, meaning: 'The member found no leader in time, or lost it.' },
  not_ready: { status: 503, meaning: 'The member is starting or catching up.' },
  parked: { status: 503, meaning: 'The member is not participating in a cluster.' },
  stopping: { status: 503, meaning: 'The member is shutting down.' },
  timeout: { status: 504, meaning: 'The request timed out.' },
  outcome_unknown: { status: 504, meaning: 'The result was lost, as in a leader change.' },
  no_space: { status: 507, meaning: 'A disk or the backend quota is full. Deletes still work.' },
};

/** The HTTP status of an error code. A leader on a newer version may return a code that this member does not know. */
export function httpStatusOf(code: ApiErrorCode): number {
  return errorTable[Object.hasOwn(errorTable, code) ? code : 'internal'].status;
}

/** Transient errors. Their responses carry `Retry-After`. */
const transientCodes: ReadonlySet<ApiErrorCode> = new Set<ApiErrorCode>([
  'overloaded',
  'too_many_idempotency_keys',
  'rate_limited',
  'no_leader',
  'not_ready',
  'stopping',
]);

export function isTransientError(code: ApiErrorCode): boolean {
  return transientCodes.has(code);
}

export function errorBody(code: ApiErrorCode, message: string, detail: RequestError['detail']): ApiErrorBody {
  return { error: { code, message, ...detail } };
}

/** Creates an `invalid_request` error. The message should say what is wrong and what is allowed. */
export function invalid(message: string): RequestError {
  return new RequestError('invalid_request', message);
}

export function bodyTooLarge(maxBytes: number): RequestError {
  return new RequestError('too_large', `the request body is larger than ${maxBytes} bytes`);
}

/** Thrown when the client disconnects before it has sent the whole request, so no response is needed. */
export class ClientGone extends Error {}
