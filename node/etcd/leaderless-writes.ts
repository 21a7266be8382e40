/**
 * In etcd, a write that finds no leader fails with `DeadlineExceeded`. clientv3 retries that code until the caller's own
 * deadline, but never repeats a write after `no leader`. `quorate etcd` therefore returns etcd's error where the retry
 * cannot apply anything twice.
 */
import { RequestError } from '../runtime/request-error.ts';
import type { Call } from './grpc/call.ts';
import type { Method, Methods } from './grpc/method.ts';
import { deadlineExceeded } from './grpc/status.ts';
import { requiresLeader } from './leader-monitor.ts';

/**
 * The methods whose only effect is one proposal, after which they need no leader. For them, `no_leader` proves that the
 * call had no effect. Membership changes, `Lock`, `Campaign` and alarms can raise it after they have committed an entry.
 */
const SINGLE_WRITES: readonly string[] = [
  ...['Put', 'DeleteRange', 'Txn', 'Compact'].map((name) => `/etcdserverpb.KV/${name}`),
  ...['LeaseGrant', 'LeaseRevoke'].map((name) => `/etcdserverpb.Lease/${name}`),
  ...['AuthEnable', 'AuthDisable'].map((name) => `/etcdserverpb.Auth/${name}`),
  ...['Add', 'Delete', 'ChangePassword', 'GrantRole', 'RevokeRole'].map((name) => `/etcdserverpb.Auth/User${name}`),
  ...['Add', 'Delete', 'GrantPermission', 'RevokePermission'].map((name) => `/etcdserverpb.Auth/Role${name}`),
  '/v3lockpb.Lock/Unlock',
  ...['Proclaim', 'Resign'].map((name) => `/v3electionpb.Election/${name}`),
];

export function timeOutLeaderlessWrites(methods: Methods): Methods {
  const timingOut = ({ run }: Method & { readonly kind: 'Unary' }): Method => ({
    kind: 'Unary',
    run: (message, call) =>
      run(message, call).catch((error: unknown) => {
        throw isLeaderlessWrite(error, call) ? deadlineExceeded() : error;
      }),
  });
  return Object.fromEntries(
    Object.entries(methods).map(([path, method]) => [
      path,
      method.kind === 'Unary' && SINGLE_WRITES.includes(path) ? timingOut(method) : method,
    ]),
  );
}

/** Callers with `hasleader` have asked for `no leader`. Quorate's client tries another member after the gateway's. */
function isLeaderlessWrite(error: unknown, call: Call): boolean {
  const hasNoLeader = error instanceof RequestError && error.code === 'no_leader';
  return hasNoLeader && call.isGrpc && !call.isReadOnly && !requiresLeader(call);
}
