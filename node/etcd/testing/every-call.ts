/** A request for every gRPC method and HTTP route. every-call.test.ts fails if one is missing. */
import { TEST_CLUSTER_ID } from '../../server/testing/test-cluster.ts';
import { encodeReplays } from '../../store/codec/replays-codec.ts';
import { replayOf } from '../../store/testing/replays.ts';
import { Code } from '../grpc/status.ts';
import { bearer } from './enable-auth.ts';
import type { GrpcStream, Message } from './grpc-client.ts';
import type { TestEtcd } from './start-test-etcd.ts';

/** The callers, from least to most privileged. `liar` sends a forged token, and `editor` can both read and write. */
export const callers = ['nobody', 'liar', 'user', 'reader', 'writer', 'editor', 'root'] as const;
export type Caller = (typeof callers)[number];

/** The callers allowed at each access level. */
export const allowed = {
  anyone: callers,
  user: ['user', 'reader', 'writer', 'editor', 'root'],
  reader: ['reader', 'editor', 'root'],
  writer: ['writer', 'editor', 'root'],
  editor: ['editor', 'root'],
  root: ['root'],
} as const satisfies Record<string, readonly Caller[]>;
export type Who = keyof typeof allowed;

/** The test key. The reader, writer and editor have their permissions on this prefix. `k/7` is attached to lease 7. */
export const key = Buffer.from('k');
export const place = Buffer.from('k/7');
const leader = { name: key, key: place, rev: 2, lease: 7 };
const perm = { permType: 2, key };

/** Each method with its access level, a valid request, and the message name if it differs from the method name. */
export const methods: Record<string, readonly [who: Who, request: Message, message?: string]> = {
  'etcdserverpb.KV/Range': ['reader', { key }],
  'etcdserverpb.KV/RangeStream': ['reader', { key }, 'Range'],
  'etcdserverpb.KV/Put': ['writer', { key }],
  'etcdserverpb.KV/DeleteRange': ['writer', { key }],
  'etcdserverpb.KV/Txn': ['editor', { success: [{ request_range: { key } }, { request_put: { key } }] }],
  'etcdserverpb.KV/Compact': ['root', { revision: 1 }, 'Compaction'],
  'etcdserverpb.Watch/Watch': ['reader', { create_request: { key } }],
  'etcdserverpb.Lease/LeaseGrant': ['user', { TTL: 5 }],
  'etcdserverpb.Lease/LeaseRevoke': ['writer', { ID: 7 }],
  'etcdserverpb.Lease/LeaseKeepAlive': ['writer', { ID: 7 }],
  'etcdserverpb.Lease/LeaseTimeToLive': ['reader', { ID: 7, keys: true }],
  'etcdserverpb.Lease/LeaseLeases': ['reader', {}],
  'etcdserverpb.Cluster/MemberAdd': ['root', { peerURLs: ['http://h:1'] }],
  'etcdserverpb.Cluster/MemberRemove': ['root', { ID: 2 }],
  'etcdserverpb.Cluster/MemberUpdate': ['root', { ID: 2, peerURLs: ['http://h:1'] }],
  'etcdserverpb.Cluster/MemberList': ['user', {}],
  'etcdserverpb.Cluster/MemberPromote': ['root', { ID: 2 }],
  'etcdserverpb.Maintenance/Alarm': ['user', {}],
  'etcdserverpb.Maintenance/Status': ['anyone', {}],
  'etcdserverpb.Maintenance/Defragment': ['root', {}],
  'etcdserverpb.Maintenance/Hash': ['root', {}],
  'etcdserverpb.Maintenance/HashKV': ['root', {}],
  'etcdserverpb.Maintenance/Snapshot': ['root', {}],
  'etcdserverpb.Maintenance/MoveLeader': ['root', { targetID: 2 }],
  'etcdserverpb.Maintenance/Downgrade': ['root', { version: '3.4.0' }],
  'etcdserverpb.Auth/AuthEnable': ['root', {}],
  'etcdserverpb.Auth/AuthDisable': ['root', {}],
  'etcdserverpb.Auth/AuthStatus': ['anyone', {}],
  'etcdserverpb.Auth/Authenticate': ['anyone', { name: 'user', password: 'p' }],
  'etcdserverpb.Auth/UserAdd': ['root', { name: 'x', options: { no_password: true } }, 'AuthUserAdd'],
  'etcdserverpb.Auth/UserGet': ['root', { name: 'root' }, 'AuthUserGet'],
  'etcdserverpb.Auth/UserList': ['root', {}, 'AuthUserList'],
  'etcdserverpb.Auth/UserDelete': ['root', { name: 'user' }, 'AuthUserDelete'],
  'etcdserverpb.Auth/UserChangePassword': ['root', { name: 'user', password: 'q' }, 'AuthUserChangePassword'],
  'etcdserverpb.Auth/UserGrantRole': ['root', { user: 'user', role: 'root' }, 'AuthUserGrantRole'],
  'etcdserverpb.Auth/UserRevokeRole': ['root', { name: 'root', role: 'root' }, 'AuthUserRevokeRole'],
  'etcdserverpb.Auth/RoleAdd': ['root', { name: 'x' }, 'AuthRoleAdd'],
  'etcdserverpb.Auth/RoleGet': ['root', { role: 'root' }, 'AuthRoleGet'],
  'etcdserverpb.Auth/RoleList': ['root', {}, 'AuthRoleList'],
  'etcdserverpb.Auth/RoleDelete': ['root', { role: 'root' }, 'AuthRoleDelete'],
  'etcdserverpb.Auth/RoleGrantPermission': ['root', { name: 'root', perm }, 'AuthRoleGrantPermission'],
  'etcdserverpb.Auth/RoleRevokePermission': ['root', { role: 'root', key }, 'AuthRoleRevokePermission'],
  'v3lockpb.Lock/Lock': ['editor', { name: key, lease: 7 }],
  'v3lockpb.Lock/Unlock': ['writer', { key: place }],
  'v3electionpb.Election/Campaign': ['editor', { name: key, lease: 7 }],
  'v3electionpb.Election/Proclaim': ['editor', { leader }],
  'v3electionpb.Election/Leader': ['reader', { name: key }],
  'v3electionpb.Election/Observe': ['reader', { name: key }, 'Leader'],
  'v3electionpb.Election/Resign': ['editor', { leader }],
  'grpc.health.v1.Health/Check': ['anyone', {}, 'HealthCheck'],
  'grpc.health.v1.Health/Watch': ['anyone', {}, 'HealthCheck'],
  'grpc.reflection.v1.ServerReflection/ServerReflectionInfo': ['anyone', {}, 'ServerReflection'],
  'grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo': ['anyone', {}, 'ServerReflection'],
};

const member = { name: 'x', peer_address: 'h:1', incarnation: 'a'.repeat(32) };
const SOURCE = 'f0f0f0f0f0f0f0f0';
/** The cluster's own ID, so that the member rejects the recovery after its permission check. */
const recovery = { cluster_id: TEST_CLUSTER_ID, nonce: 'n' };

/** Each route with its access level, and the path to request if it differs from the route. */
export const calls: Record<string, readonly [who: Who, path?: string, body?: object]> = {
  'GET /v1/kv': ['reader', '/v1/kv?key=k'],
  'PUT /v1/kv': ['writer', '/v1/kv?key=k'],
  'DELETE /v1/kv': ['writer', '/v1/kv?key=k'],
  'GET /v1/kv/:key': ['reader', '/v1/kv/k'],
  'PUT /v1/kv/:key': ['writer', '/v1/kv/k'],
  'DELETE /v1/kv/:key': ['writer', '/v1/kv/k'],
  'POST /v1/increment': ['editor', '/v1/increment', { key: 'k/count' }],
  'POST /v1/txn': ['editor', '/v1/txn', { then: [{ get: { key: 'k' } }, { put: { key: 'k', value: '' } }] }],
  'GET /v1/revision': ['user', '/v1/revision?at=2026-12-18T14:05:00Z'],
  'GET /v1/history': ['reader', '/v1/history?key=k'],
  'GET /v1/watch': ['reader', '/v1/watch?key=k'],
  'GET /v1/leases': ['reader'],
  'POST /v1/leases': ['user', '/v1/leases', { ttl_seconds: 5 }],
  'GET /v1/leases/:id': ['reader', '/v1/leases/7?keys=true'],
  'DELETE /v1/leases/:id': ['writer', '/v1/leases/7'],
  'POST /v1/leases/:id/keepalive': ['writer', '/v1/leases/7/keepalive'],
  'POST /v1/compact': ['root', '/v1/compact', { revision: 1 }],
  'POST /v1/raise-revision': ['root', '/v1/raise-revision', { revision: 1 }],
  'GET /v1/snapshot': ['root'],
  'GET /v1/hash': ['root', '/v1/hash?revision=1'],
  'GET /v1/log': ['root', '/v1/log?from=1'],
  'GET /v1/limits': ['root'],
  'PUT /v1/limits': ['root', '/v1/limits?prefix=k', { keys: 5 }],
  'DELETE /v1/limits': ['root', '/v1/limits?prefix=k'],
  'GET /v1/follow': ['anyone'],
  'POST /v1/follow': ['root', '/v1/follow', { source: SOURCE, revision: null }],
  'POST /v1/replay': ['root', '/v1/replay', encodeReplays([replayOf(SOURCE, 1, 4)])],
  'POST /v1/replication': ['root', '/v1/replication', { kind: 'Report', problem: 'none' }],
  'GET /v1/cluster': ['user'],
  'GET /v1/cluster/leader': ['root'],
  'POST /v1/cluster/members': ['root', '/v1/cluster/members', member],
  'PUT /v1/cluster/members': ['root', '/v1/cluster/members', { voters: [1] }],
  'DELETE /v1/cluster/members/:id': ['root', '/v1/cluster/members/7'],
  'POST /v1/cluster/members/:id/promote': ['root', '/v1/cluster/members/7/promote'],
  'POST /v1/cluster/transfer-leader': ['root'],
  // These two calls are open, because only a member without a cluster accepts them, and it has no users.
  'POST /v1/bootstrap': ['anyone'],
  'POST /v1/join': ['anyone'],
  'POST /v1/recover': ['root', '/v1/recover', recovery],
  'POST /v1/quorum-elsewhere': ['root'],
  'POST /v1/stop-together': ['root'],
  'GET /v1/top': ['root', '/v1/top?seconds=1'],
  'DELETE /v1/top': ['root', '/v1/top?client=none'],
  'POST /v1/profile': ['root', '/v1/profile?seconds=1'],
  'GET /v1/status': ['anyone'],
  'GET /v1/uploads': ['anyone'],
  'GET /v1/events': ['anyone'],
  'GET /livez': ['anyone'],
  'GET /readyz': ['anyone'],
  'GET /metrics': ['anyone'],
  'GET /version': ['anyone'],
  'GET /ui': ['anyone'],
  'GET /ui/:file': ['anyone', '/ui/app.js'],
  'GET /ui/:directory/:file': ['anyone', '/ui/page/dom.js'],
};

export type Verdict = 'who are you' | 'denied' | 'let in';

/** The prefix of the method's request and response types. */
export function typesOf(path: string): string {
  const [service = '', method = ''] = path.split('/');
  return `${service.replace(/\.\w+$/, '')}.${methods[path]![2] ?? method}`;
}

export function openCall({ client }: TestEtcd, path: string, token: string | null): GrpcStream {
  const types = typesOf(path);
  const stream = client.open(`/${path}`, [`${types}Request`, `${types}Response`], token === null ? {} : { token });
  stream.send(methods[path]![1]);
  if (path !== 'etcdserverpb.Watch/Watch') stream.end();
  return stream;
}

export function requestRoute(etcd: TestEtcd, call: string, token: string | null): Promise<Response> {
  const [method = '', route = ''] = call.split(' ');
  const [, path = route, body] = calls[call]!;
  const init: RequestInit = { method, headers: token === null ? {} : bearer(token) };
  if (body instanceof Uint8Array) init.body = new Uint8Array(body);
  else if (method === 'POST' || method === 'PUT') init.body = body === undefined ? '' : JSON.stringify(body);
  return etcd.request(path, init);
}

/**
 * Derives the authorization result from a status. For a caller without a token, etcd returns "user name is empty" with
 * InvalidArgument.
 */
export function verdictOf(code: number, message: string): Verdict {
  if (code === Code.Unauthenticated || message.startsWith('etcdserver: user name is empty')) return 'who are you';
  return code === Code.PermissionDenied ? 'denied' : 'let in';
}

/** Derives the authorization result from a watch's cancel reason. The stream itself stays open. */
export function verdictOfWatch(reason = ''): Verdict {
  const [, name, message = ''] = /^rpc error: code = (\w+) desc = (.*)$/.exec(reason) ?? [];
  return name === undefined ? 'let in' : verdictOf(Code[name as keyof typeof Code], message);
}
