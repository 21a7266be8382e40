/** Maps errors to etcd's status codes and messages. Clients match on both. */

import type { ApiErrorCode } from '../../client/api/errors.ts';
import { RequestError } from '../../platform/runtime/request-error.ts';
import { LimitError } from '../admission/limit-error.ts';
import { LIMIT_OF_CODE, type LimitName } from '../admission/limit-table.ts';
import { Restricted } from '../server/auth/authorized-member.ts';
import { LeaderLost } from '../server/writes/write-errors.ts';
import type { StoreErrorCode } from '../store/types.ts';
import type { Call } from './grpc/call.ts';
import { Code, deadlineExceeded, GrpcError } from './grpc/status.ts';

type ErrorDefinition = readonly [code: Code, text: string];

const definitions = {
  emptyKey: [Code.InvalidArgument, 'key is not provided'],
  keyNotFound: [Code.InvalidArgument, 'key not found'],
  valueProvided: [Code.InvalidArgument, 'value is provided'],
  leaseProvided: [Code.InvalidArgument, 'lease is provided'],
  tooManyOperations: [Code.InvalidArgument, 'too many operations in txn request'],
  duplicateKey: [Code.InvalidArgument, 'duplicate key given in txn request'],
  invalidSortOption: [Code.InvalidArgument, 'invalid sort option'],
  requestTooLarge: [Code.InvalidArgument, 'request is too large'],
  compacted: [Code.OutOfRange, 'mvcc: required revision has been compacted'],
  futureRevision: [Code.OutOfRange, 'mvcc: required revision is a future revision'],
  leaseTtlTooLarge: [Code.OutOfRange, 'too large lease TTL'],
  noSpace: [Code.ResourceExhausted, 'mvcc: database space exceeded'],
  tooManyRequests: [Code.ResourceExhausted, 'too many requests'],
  /** etcd's client resumes watches after `Unavailable`, but abandons them after most other codes. */
  overloaded: [Code.Unavailable, 'too many requests'],
  leaseNotFound: [Code.NotFound, 'requested lease not found'],
  memberNotFound: [Code.NotFound, 'member not found'],
  leaseExists: [Code.FailedPrecondition, 'lease already exists'],
  memberExists: [Code.FailedPrecondition, 'member ID already exist'],
  peerUrlExists: [Code.FailedPrecondition, 'Peer URLs already exists'],
  badPeerUrls: [Code.InvalidArgument, 'given member URLs are invalid'],
  noDowngrade: [Code.FailedPrecondition, 'no inflight downgrade job'],
  badDowngradeTarget: [Code.InvalidArgument, 'invalid downgrade target version'],
  badDowngradeVersion: [Code.InvalidArgument, 'wrong downgrade target version format'],
  unhealthyReconfiguration: [Code.FailedPrecondition, 're-configuration failed due to not enough started members'],
  learnerNotReady: [Code.FailedPrecondition, 'can only promote a learner member which is in sync with leader'],
  tooManyLearners: [Code.FailedPrecondition, 'too many learner members in cluster'],
  notLearner: [Code.FailedPrecondition, 'can only promote a learner member'],
  notLeader: [Code.FailedPrecondition, 'not leader'],
  badTransferee: [Code.FailedPrecondition, 'bad leader transferee'],
  notForLearner: [Code.FailedPrecondition, 'rpc not supported for learner'],
  noLeader: [Code.Unavailable, 'no leader'],
  leaderChanged: [Code.Unavailable, 'leader changed'],
  timeout: [Code.Unavailable, 'request timed out'],
  timeoutLeaderFailed: [Code.Unavailable, 'request timed out, possibly due to previous leader failure'],
  stopped: [Code.Unavailable, 'server stopped'],
  unhealthy: [Code.Unavailable, 'unhealthy cluster'],
  corrupt: [Code.DataLoss, 'corrupt cluster'],
  permissionDenied: [Code.PermissionDenied, 'permission denied'],
  userEmpty: [Code.InvalidArgument, 'user name is empty'],
  userExists: [Code.FailedPrecondition, 'user name already exists'],
  userNotFound: [Code.FailedPrecondition, 'user name not found'],
  roleEmpty: [Code.InvalidArgument, 'role name is empty'],
  roleExists: [Code.FailedPrecondition, 'role name already exists'],
  roleNotFound: [Code.FailedPrecondition, 'role name not found'],
  roleNotGranted: [Code.FailedPrecondition, 'role is not granted to the user'],
  permissionNotGiven: [Code.InvalidArgument, 'permission not given'],
  permissionNotGranted: [Code.FailedPrecondition, 'permission is not granted to the role'],
  rootUserMissing: [Code.FailedPrecondition, 'root user does not exist'],
  rootRoleMissing: [Code.FailedPrecondition, 'root user does not have root role'],
  invalidAuthManagement: [Code.InvalidArgument, 'invalid auth management'],
  authNotEnabled: [Code.FailedPrecondition, 'authentication is not enabled'],
  authFailed: [Code.InvalidArgument, 'authentication failed, invalid user ID or password'],
  authOldRevision: [Code.InvalidArgument, 'revision of auth store is old'],
  hashedPassword: [
    Code.InvalidArgument,
    'hashedPassword must be a base64-encoded bcrypt hash with a cost of at most 12: lower the cost, or send the plain password',
  ],
  invalidToken: [Code.Unauthenticated, 'invalid auth token'],
} as const satisfies Record<string, ErrorDefinition>;

export type EtcdErrorName = keyof typeof definitions;

export function etcdError(name: EtcdErrorName, limit?: LimitName): GrpcError {
  const [code, text] = definitions[name];
  return new GrpcError(code, `etcdserver: ${text}`, limit);
}

/** An error message with etcd's prefix and no code, as used for a watch's cancel reason. */
export function etcdText(name: EtcdErrorName): string {
  return `etcdserver: ${definitions[name][1]}`;
}

const ofRequest: Partial<Record<ApiErrorCode | StoreErrorCode, EtcdErrorName>> = {
  key_not_found: 'keyNotFound',
  duplicate_key: 'duplicateKey',
  too_large: 'requestTooLarge',
  compacted: 'compacted',
  future_revision: 'futureRevision',
  no_space: 'noSpace',
  overloaded: 'tooManyRequests',
  lease_not_found: 'leaseNotFound',
  lease_exists: 'leaseExists',
  member_not_found: 'memberNotFound',
  member_exists: 'memberExists',
  quorum_at_risk: 'unhealthyReconfiguration',
  last_voter: 'unhealthyReconfiguration',
  configuration_pending: 'unhealthyReconfiguration',
  configuration_joint: 'unhealthyReconfiguration',
  config_index_mismatch: 'unhealthyReconfiguration',
  learner_not_in_sync: 'learnerNotReady',
  not_a_learner: 'notLearner',
  not_leader: 'notLeader',
  transfer_failed: 'timeout',
  no_leader: 'noLeader',
  timeout: 'timeout',
  outcome_unknown: 'timeout',
  stopping: 'stopped',
  not_ready: 'unhealthy',
  parked: 'unhealthy',
  permission_denied: 'permissionDenied',
  unauthenticated: 'invalidToken',
  auth_outdated: 'authOldRevision',
  corrupt: 'corrupt',
};

const codesByText: ReadonlyMap<string, Code> = new Map(Object.values(definitions).map(([code, text]) => [text, code]));

export function errorOfCode(code: ApiErrorCode | StoreErrorCode, message: string): GrpcError {
  const name = ofRequest[code];
  if (name !== undefined) return etcdError(name, LIMIT_OF_CODE[code]);
  if (code === 'auth_refused')
    return new GrpcError(codesByText.get(message) ?? Code.FailedPrecondition, `etcdserver: ${message}`);
  // Clients match on etcd's message. Append the details so that users can tell which quota was exceeded.
  if (code === 'limit_reached' || code === 'rate_limited') {
    const { code: status, message: text } = etcdError(code === 'limit_reached' ? 'noSpace' : 'tooManyRequests');
    return new GrpcError(status, `${text}: ${message}`);
  }
  // Clients retry this status on their next endpoint, and `quorate follow` waits for a failback.
  if (code === 'replaced') return new GrpcError(Code.Unavailable, `etcdserver: ${message}`);
  if (code === 'follower') return new GrpcError(Code.FailedPrecondition, `etcdserver: ${message}`);
  return new GrpcError(code === 'invalid_request' ? Code.InvalidArgument : Code.Unknown, `etcdserver: ${message}`);
}

/**
 * etcd's "user name is empty" error. If the client's certificate was rejected, the reason is appended. etcd rejects
 * such a certificate in the TLS handshake, but Quorate accepts the connection. Without the reason, users would not
 * suspect the certificate.
 */
function userEmpty({ certificateRefusal: why }: Call): GrpcError {
  if (why === null) return etcdError('userEmpty');
  const text = `${etcdText('userEmpty')}: the client certificate was rejected (${why})`;
  return new GrpcError(definitions.userEmpty[0], text);
}

export function requestErrorOf(error: RequestError, call: Call): GrpcError {
  const { code, message } = error;
  if (error instanceof LimitError) {
    return code === 'overloaded'
      ? new GrpcError(Code.Unavailable, `${etcdText('overloaded')}: ${message}`)
      : new GrpcError(Code.ResourceExhausted, `etcdserver: ${message}`);
  }
  // etcd's exact text would make clientv3 log in again, and would hide the remedy.
  if (error instanceof Restricted)
    return new GrpcError(definitions.userEmpty[0], `${etcdText('userEmpty')}: ${message}`);
  if (code === 'unauthenticated' && call.token === undefined) return userEmpty(call);
  if (code === 'unauthenticated' || code === 'auth_outdated') call.noteRejectedToken(message);
  const gaveUp = code === 'timeout' || code === 'outcome_unknown' || code === 'no_leader';
  if (gaveUp && call.isPastDeadline) return deadlineExceeded();
  return error instanceof LeaderLost ? etcdError('timeoutLeaderFailed') : errorOfCode(code, message);
}

/** @param log a function that logs internal errors, for which the client gets only a generic message */
export function errorOf(error: unknown, call: Call, log: (error: unknown, path: string) => void): GrpcError {
  if (error instanceof GrpcError || error instanceof RequestError) call.request.noteFailure(error);
  if (error instanceof GrpcError) return error;
  if (error instanceof RequestError) return requestErrorOf(error, call);
  log(error, call.path);
  return new GrpcError(Code.Internal, "the request failed; see this member's log for details");
}
