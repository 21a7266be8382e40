/**
 * In etcd, a write that finds no leader fails with `DeadlineExceeded`. clientv3 retries that code until the caller's own
 * deadline, but never repeats a put after `no leader`. Members therefore return etcd's error for writes over gRPC. The
 * gateway keeps `no leader`, after which Quorate's client tries another member.
 */
import { RequestError } from '../../platform/runtime/request-error.ts';
import type { Call } from './grpc/call.ts';
import { requiresLeader } from './leader-monitor.ts';

/**
 * Each of these is one proposal, after which it needs no leader, so `no_leader` proves that the call had no effect.
 * Membership changes, `Lock`, `Campaign` and alarms can raise it after they have committed an entry.
 */
const RETRIED_WRITES: ReadonlySet<string> = new Set([
  ...['Put', 'DeleteRange', 'Txn', 'Compact'].map((name) => `/etcdserverpb.KV/${name}`),
  ...['LeaseGrant', 'LeaseRevoke'].map((name) => `/etcdserverpb.Lease/${name}`),
  '/v3lockpb.Lock/Unlock',
  ...['Proclaim', 'Resign'].map((name) => `/v3electionpb.Election/${name}`),
  ...[
    'AuthEnable',
    'AuthDisable',
    ...['Add', 'Delete', 'ChangePassword', 'GrantRole', 'RevokeRole'].map((name) => `User${name}`),
    ...['Add', 'Delete', 'GrantPermission', 'RevokePermission'].map((name) => `Role${name}`),
  ].map((name) => `/etcdserverpb.Auth/${name}`),
]);

/** Whether the call should time out instead of failing with `error`. Callers with `hasleader` have asked for `no leader`. */
export function isLeaderlessWrite(error: unknown, call: Call): boolean {
  const hasNoLeader = error instanceof RequestError && error.code === 'no_leader';
  return hasNoLeader && RETRIED_WRITES.has(call.path) && !call.isReadOnly && !requiresLeader(call);
}
