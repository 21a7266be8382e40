/**
 * Tests the authorization of every gRPC method, gateway path and HTTP route with authentication enabled. A call that is
 * missing from the tables fails the test.
 */

import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { routes } from '../../../api/routes.ts';
import { SimpleTokens } from '../../../server/auth/user-tokens.ts';
import { BY_MEMBER } from '../../../store/auth/proposer.ts';
import type { AuthChange, PermissionType } from '../../../store/auth/state.ts';
import { encodeReplays } from '../../../store/codec/replays-codec.ts';
import { replayOf } from '../../../store/testing/replays.ts';
import type { Command } from '../../../store/types.ts';
import { messageToJson } from '../../gateway/json-response.ts';
import { gatewayRoutes } from '../../gateway/routes.ts';
import { Code } from '../../grpc/status.ts';
import { allMethods } from '../../methods.ts';
import { bearer } from '../../testing/enable-auth.ts';
import { frame, type Message } from '../../testing/grpc-client.ts';
import { contextOf, startTestEtcd, type TestEtcd } from '../../testing/start-test-etcd.ts';

/** The callers, from least to most privileged. `liar` sends a forged token, and `editor` can both read and write. */
const callers = ['nobody', 'liar', 'user', 'reader', 'writer', 'editor', 'root'] as const;
type Caller = (typeof callers)[number];

/** The callers allowed at each access level. */
const allowed = {
  anyone: callers,
  user: ['user', 'reader', 'writer', 'editor', 'root'],
  reader: ['reader', 'editor', 'root'],
  writer: ['writer', 'editor', 'root'],
  editor: ['editor', 'root'],
  root: ['root'],
} as const satisfies Record<string, readonly Caller[]>;
type Who = keyof typeof allowed;

/** The test key. The reader, writer and editor have their permissions on this prefix. `k/7` is attached to lease 7. */
const key = Buffer.from('k');
const place = Buffer.from('k/7');
const leader = { name: key, key: place, rev: 2, lease: 7 };
const perm = { permType: 2, key };

/** Each method with its access level, a valid request, and the message name if it differs from the method name. */
const methods: Record<string, readonly [who: Who, request: Message, message?: string]> = {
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
const recovery = { cluster_id: '00000000000000c2', nonce: 'n' };

/** Each route with its access level, and the path to request if it differs from the route. */
const calls: Record<string, readonly [who: Who, path?: string, body?: object]> = {
  'GET /v1/kv': ['reader', '/v1/kv?key=k'],
  'PUT /v1/kv': ['writer', '/v1/kv?key=k'],
  'DELETE /v1/kv': ['writer', '/v1/kv?key=k'],
  'GET /v1/kv/:key': ['reader', '/v1/kv/k'],
  'PUT /v1/kv/:key': ['writer', '/v1/kv/k'],
  'DELETE /v1/kv/:key': ['writer', '/v1/kv/k'],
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
  'POST /v1/cluster/members': ['root', '/v1/cluster/members', member],
  'PUT /v1/cluster/members': ['root', '/v1/cluster/members', { voters: [1] }],
  'DELETE /v1/cluster/members/:id': ['root', '/v1/cluster/members/7'],
  'POST /v1/cluster/members/:id/promote': ['root', '/v1/cluster/members/7/promote'],
  'POST /v1/cluster/transfer-leader': ['root'],
  // These two calls are open, because only a member without a cluster accepts them, and it has no users.
  'POST /v1/bootstrap': ['anyone'],
  'POST /v1/join': ['anyone'],
  'POST /v1/recover': ['root', '/v1/recover', recovery],
  'POST /v1/stop-together': ['root'],
  'GET /v1/top': ['root', '/v1/top?seconds=1'],
  'DELETE /v1/top': ['root', '/v1/top?client=none'],
  'POST /v1/profile': ['root', '/v1/profile?seconds=1'],
  'GET /v1/status': ['anyone'],
  'GET /v1/events': ['anyone'],
  'GET /livez': ['anyone'],
  'GET /readyz': ['anyone'],
  'GET /metrics': ['anyone'],
  'GET /version': ['anyone'],
  'GET /ui': ['anyone'],
  'GET /ui/:file': ['anyone', '/ui/app.js'],
};

type Verdict = 'who are you' | 'denied' | 'let in';

function expected(who: Who, caller: Caller): Verdict {
  if ((allowed[who] as readonly Caller[]).includes(caller)) return 'let in';
  return caller === 'nobody' || caller === 'liar' ? 'who are you' : 'denied';
}

test('the table covers every gRPC method', async (t) => {
  const { member } = await startTestEtcd(t);
  const paths = Object.keys(allMethods(contextOf(member)));
  assert.deepEqual(Object.keys(methods).sort(), paths.map((path) => path.slice(1)).sort());
});

test('the table covers every HTTP route', () => {
  const inTable = [...routes, { path: '/v1/kv/:key', methods: { GET: 0, PUT: 0, DELETE: 0 } }];
  const all = inTable.flatMap(({ path, methods: byName }) => Object.keys(byName).map((method) => `${method} ${path}`));
  assert.deepEqual(Object.keys(calls).sort(), all.sort());
});

for (const [path, [who, request, given]] of Object.entries(methods)) {
  test(`${path} has the access level ${who}`, async (t) => {
    const { etcd, tokens } = await startWithUsers(t);
    const [service = '', method = ''] = path.split('/');
    const types = `${service.replace(/\.\w+$/, '')}.${given ?? method}`;
    const gateway = [...gatewayRoutes].filter(([, route]) => route.method === `/${path}`).map(([name]) => name);
    for (const caller of callers) {
      const token = tokens[caller];
      const verdict = await askGrpc(etcd, path, types, request, token);
      assert.equal(verdict, expected(who, caller), `${caller}, by gRPC`);
      for (const name of gateway) {
        const body = messageToJson(`${types}Request`, [frame(`${types}Request`, request).subarray(5)]);
        const init = { method: 'POST', body, headers: token === null ? {} : bearer(token) };
        assert.equal(await askGateway(etcd, `/v3/${name}`, init), expected(who, caller), `${caller}, by /v3/${name}`);
      }
    }
    assert.deepEqual(etcd.faults, []);
  });
}

for (const [call, [who, path, body]] of Object.entries(calls)) {
  test(`${call} has the access level ${who}`, async (t) => {
    const { etcd, tokens } = await startWithUsers(t);
    const [method = '', route = ''] = call.split(' ');
    for (const caller of callers) {
      const token = tokens[caller];
      const init: RequestInit = { method, headers: token === null ? {} : bearer(token) };
      if (body instanceof Uint8Array) init.body = new Uint8Array(body);
      else if (method === 'POST' || method === 'PUT') init.body = body === undefined ? '' : JSON.stringify(body);
      const response = await etcd.request(path ?? route, init);
      await response.body?.cancel();
      const verdict = response.status === 401 ? 'who are you' : response.status === 403 ? 'denied' : 'let in';
      assert.equal(verdict, expected(who, caller), `${caller}: ${response.status}`);
    }
    assert.deepEqual(etcd.logged, []);
  });
}

async function startWithUsers(
  t: TestContext,
): Promise<{ etcd: TestEtcd; tokens: Readonly<Record<Caller, string | null>> }> {
  const kind = new SimpleTokens();
  const etcd = await startTestEtcd(t, {}, { tokens: kind });
  const propose = async (command: Command): Promise<void> => {
    const result = await etcd.member.propose(command, { timeoutMs: 5000, proposer: BY_MEMBER });
    if (result.kind === 'Failed') throw new Error(result.message);
  };
  const change = (one: AuthChange): Promise<void> => propose({ kind: 'ChangeAuth', change: one });
  await propose({ kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 });
  const put = { kind: 'Put', value: Buffer.from('v'), lease: 7n, returnPrevious: false } as const;
  await propose({ ...put, key: place });
  const permissionTypes: Partial<Record<Caller, PermissionType>> = {
    reader: 'Read',
    writer: 'Write',
    editor: 'ReadWrite',
  };
  for (const name of ['user', 'reader', 'writer', 'editor', 'root'] as const) {
    await change({ kind: 'AddUser', name, passwordHash: null });
    await change({ kind: 'AddRole', name });
    await change({ kind: 'GrantRole', name, role: name });
    const right = permissionTypes[name];
    if (right === undefined) continue;
    const permission = { right, key: key.toString('base64'), rangeEnd: Buffer.from('l').toString('base64') };
    await change({ kind: 'GrantPermission', name, permission });
  }
  await change({ kind: 'Enable', tokenKey: Buffer.alloc(32, 7).toString('base64') });
  const auth = etcd.member.auth();
  const tokens: Partial<Record<Caller, string>> = {};
  for (const user of auth.users) tokens[user.name as Caller] = kind.issue(auth, user, 0);
  return { etcd, tokens: { ...(tokens as Record<Caller, string>), nobody: null, liar: 'no token' } };
}

async function askGrpc(
  etcd: TestEtcd,
  path: string,
  types: string,
  request: Message,
  token: string | null,
): Promise<Verdict> {
  const stream = etcd.client.open(`/${path}`, [`${types}Request`, `${types}Response`], token === null ? {} : { token });
  stream.send(request);
  // An accepted watch stays open, so its first response is enough.
  if (path !== 'etcdserverpb.Watch/Watch') stream.end();
  try {
    const reply = await stream.next().catch(() => null);
    if (reply !== null) return verdictOfWatch(reply['cancel_reason']);
    const { code, message } = await stream.ended;
    return verdictOf(code, message);
  } finally {
    stream.http2.close();
  }
}

async function askGateway(etcd: TestEtcd, path: string, init: RequestInit): Promise<Verdict> {
  const response = await etcd.request(path, init);
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  const { value = '{}' } = await reader.read();
  await reader.cancel();
  if (response.ok) return verdictOfWatch(/"cancel_reason":"([^"]*)"/.exec(value)?.[1]);
  const { code, message } = JSON.parse(value) as { code: number; message: string };
  return verdictOf(code, message);
}

/**
 * Derives the authorization result from a status. For a caller without a token, etcd returns "user name is empty" with
 * InvalidArgument.
 */
function verdictOf(code: number, message: string): Verdict {
  if (code === Code.Unauthenticated || message === 'etcdserver: user name is empty') return 'who are you';
  return code === Code.PermissionDenied ? 'denied' : 'let in';
}

/** Derives the authorization result from a watch's cancel reason. The stream itself stays open. */
function verdictOfWatch(reason = ''): Verdict {
  const [, name, message = ''] = /^rpc error: code = (\w+) desc = (.*)$/.exec(reason) ?? [];
  return name === undefined ? 'let in' : verdictOf(Code[name as keyof typeof Code], message);
}
