/** The table of all API errors, with their HTTP status and documentation. */
import type { ApiErrorBody, ApiErrorCode } from '../../../client/api/errors.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';

type ErrorEntry = { readonly status: number; readonly meaning: string };

/** Errors by code. A test checks that docs/reference/http-api.md matches this table. */
export const errorTable: Readonly<Record<ApiErrorCode, ErrorEntry>> = {
  invalid_request: {
    status: 400,
    meaning: 'The request is malformed. The message names the field and the allowed values.',
  },
  duplicate_key: { status: 400, meaning: 'One branch of a transaction writes the same key twice.' },
  future_revision: { status: 400, meaning: 'The requested revision does not exist yet.' },
  unauthenticated: {
    status: 401,
    meaning:
      'The request has no valid token or client certificate. Administrative calls require administrator credentials. With ' +
      'authentication enabled, other calls require user credentials.',
  },
  permission_denied: {
    status: 403,
    meaning:
      'The user lacks the required permission, the client certificate is valid but not an administrator’s, or ' +
      'a cross-origin web page tried to write.',
  },
  key_not_found: { status: 404, meaning: 'The key does not exist at the requested revision.' },
  lease_not_found: { status: 404, meaning: 'The lease has expired, was revoked, or never existed.' },
  member_not_found: { status: 404, meaning: 'No member has this ID.' },
  not_found: { status: 404, meaning: 'The path is not part of the API.' },
  method_not_allowed: {
    status: 405,
    meaning: 'The path does not support this method. The `Allow` header lists the supported methods.',
  },
  lease_exists: { status: 409, meaning: 'A lease with this ID already exists.' },
  member_exists: { status: 409, meaning: 'Another member already has this name, address or incarnation.' },
  config_index_mismatch: {
    status: 409,
    meaning: 'The membership changed after the client read it. Read it again before retrying.',
  },
  configuration_pending: {
    status: 409,
    meaning: 'Another membership change is in progress, or the new leader has not committed an entry yet.',
  },
  configuration_joint: {
    status: 409,
    meaning: 'The cluster is in joint consensus. The current change of voters must finish first.',
  },
  not_a_learner: { status: 409, meaning: 'Only a learner can be promoted.' },
  learner_not_in_sync: { status: 409, meaning: 'The learner is too far behind to become a voter.' },
  last_voter: { status: 409, meaning: 'The change would leave the cluster without a voter.' },
  quorum_at_risk: { status: 409, meaning: 'The change would leave fewer reachable voters than a quorum.' },
  auth_refused: { status: 409, meaning: 'This change to users or roles is not allowed.' },
  auth_outdated: {
    status: 409,
    meaning:
      'Users or roles changed after the request was authorized or its token was issued. The request had no ' +
      'effect. Retry, with a new token if you use `--auth-token jwt`.',
  },
  grant_conflict: {
    status: 409,
    meaning: 'This data directory has already accepted a different bootstrap, join or recovery record.',
  },
  transfer_failed: { status: 409, meaning: 'The leadership transfer timed out. The current leader remains in place.' },
  not_parked: {
    status: 409,
    meaning: 'The call requires a parked member, but this member already belongs to a cluster.',
  },
  follower: {
    status: 409,
    meaning:
      'The cluster is a standby of another cluster, and rejects changes to keys and leases until the switchover. ' +
      'While its copy is incomplete, it also rejects reads of keys. The request had no effect.',
  },
  replaced: {
    status: 409,
    meaning:
      'Another cluster has [replaced](standby.md#replaced-clusters) this one, so its data is outdated. Use that ' +
      'cluster, or a serializable read. The request had no effect.',
  },
  revision_mismatch: {
    status: 409,
    meaning: 'The store is not at the revision that the replication request expects. The request had no effect.',
  },
  limit_reached: {
    status: 409,
    meaning:
      'The write would exceed the prefix’s [quota](../guides/multi-tenancy.md) of keys or bytes. The message ' +
      'gives the usage and the limit. The request had no effect.',
  },
  compacted: {
    status: 410,
    meaning: 'The revision has been compacted. Read the current state and continue from its revision.',
  },
  entries_gone: {
    status: 410,
    meaning:
      'This member’s log starts later, at `first_index`. Use another member, or take a new snapshot and ' +
      'continue after it.',
  },
  precondition_failed: {
    status: 412,
    meaning:
      '`If-Match` or `If-None-Match` was not met. `revision` is the key’s current modification revision, or 0 if ' +
      'the key does not exist.',
  },
  too_large: {
    status: 413,
    meaning:
      'The request body, the value, the request headers or the response to a write exceeds its size limit. The ' +
      'request had no effect.',
  },
  not_leader: {
    status: 421,
    meaning: 'The request has `forward=false` and this member is not the leader. `leader_url` is the leader’s address.',
  },
  idempotency_key_reused: { status: 422, meaning: 'The `Idempotency-Key` was already used for a different request.' },
  overloaded: {
    status: 429,
    meaning: 'This member has too many requests, streams or bytes in flight. The request had no effect; retry later.',
  },
  too_many_idempotency_keys: {
    status: 429,
    meaning: 'The store has reached its limit of retained `Idempotency-Key`s. The request had no effect.',
  },
  rate_limited: {
    status: 429,
    meaning:
      'The write would exceed the prefix’s [write rate quota](../guides/multi-tenancy.md). The request had no ' +
      'effect; retry later.',
  },
  internal: {
    status: 500,
    meaning:
      'An internal error occurred. The member’s log has the details under the ID in the message. A write may ' +
      'have been applied.',
  },
  corrupt: {
    status: 500,
    meaning:
      'The members’ data has diverged, so the cluster rejects changes to keys and leases until the CORRUPT alarm ' +
      'is cleared. The request had no effect.',
  },
  no_leader: {
    status: 503,
    meaning:
      'No leader was found within the request timeout, or the member ended or rejected a watch, log stream or backup ' +
      'because it lost its leader. The request had no effect.',
  },
  not_ready: { status: 503, meaning: 'The member is starting or catching up. The request had no effect.' },
  parked: {
    status: 503,
    meaning: 'The member is not participating in a cluster. The message gives the reason and the remedy.',
  },
  stopping: { status: 503, meaning: 'The member is shutting down. The request had no effect.' },
  timeout: {
    status: 504,
    meaning: 'The request timed out. A write may still be applied; retrying is safe only with an `Idempotency-Key`.',
  },
  outcome_unknown: {
    status: 504,
    meaning:
      'The result was lost, for example in a leader change. The write may have been applied; retrying is safe ' +
      'only with an `Idempotency-Key`.',
  },
  no_space: {
    status: 507,
    meaning:
      'A member’s disk is almost full or its backend quota is reached, so the cluster rejects writes that grow the ' +
      'store. Deletes, compaction and membership changes still work.',
  },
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

/** Thrown when the client disconnects before it has sent the whole request, so no response is needed. */
export class ClientGone extends Error {}
