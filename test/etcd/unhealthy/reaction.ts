/** What etcd's Go client does with the response to a unary call (client/v3/retry.go and retry_interceptor.go). */
import { Code, type GrpcError } from '../../../node/etcd/grpc/status.ts';

export const SUCCEEDS = 'succeeds';
/** The program sees no error while its own deadline lasts. */
export const WAITS = 'waits or is retried';

/** The RPCs that the client repeats after `Unavailable`. */
const REPEATABLE: ReadonlySet<string> = new Set([
  'KV.Range',
  ...['Grant', 'Revoke', 'TimeToLive', 'Leases'].map((name) => `Lease.Lease${name}`),
  'Cluster.MemberList',
  ...['Alarm', 'Status', 'Hash', 'HashKV', 'MoveLeader'].map((name) => `Maintenance.${name}`),
  ...['UserGet', 'UserList', 'RoleGet', 'RoleList'].map((name) => `Auth.${name}`),
]);

/** For an error that reaches the program, returns its message, by which the client finds the error's value. */
export function reactionTo(rpc: string, error: GrpcError | null): string {
  if (error === null) return SUCCEEDS;
  const message = error.message.replace(/^etcdserver: /, '');
  const isRetried =
    error.code === Code.DeadlineExceeded ||
    (error.code === Code.FailedPrecondition && message === 'rpc not supported for learner') ||
    (error.code === Code.Unavailable && REPEATABLE.has(rpc));
  return isRetried ? WAITS : message;
}
