// @test {"suite": "integration"}

/**
 * Tests the authorization of every gRPC method, gateway path and HTTP route with authentication enabled. A call that is
 * missing from the tables fails the test.
 */

import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { routes } from '../../../http-api/routes.ts';
import { SimpleTokens } from '../../../server/auth/user-tokens.ts';
import { LONG_TIMEOUT } from '../../../server/testing/test-cluster.ts';
import { BY_MEMBER } from '../../../store/cluster/auth/proposer.ts';
import type { AuthChange, PermissionType } from '../../../store/commands/auth-state.ts';
import type { Command } from '../../../store/types.ts';
import { messageToJson } from '../../gateway/json-response.ts';
import { gatewayRoutes } from '../../gateway/routes.ts';
import { allMethods } from '../../methods.ts';
import { bearer } from '../../testing/enable-auth.ts';
import {
  allowed,
  type Caller,
  callers,
  calls,
  key,
  methods,
  openCall,
  place,
  requestRoute,
  typesOf,
  type Verdict,
  verdictOf,
  verdictOfWatch,
  type Who,
} from '../../testing/every-call.ts';
import { frame } from '../../testing/grpc-client.ts';
import { contextOf, startTestEtcd, type TestEtcd } from '../../testing/start-test-etcd.ts';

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
  // A batch has no access level of its own: each of its calls has that of its route.
  const ownRoutes = routes.filter(({ path }) => path !== '/v1/batch');
  const inTable = [...ownRoutes, { path: '/v1/kv/:key', methods: { GET: 0, PUT: 0, DELETE: 0 } }];
  const all = inTable.flatMap(({ path, methods: byName }) => Object.keys(byName).map((method) => `${method} ${path}`));
  assert.deepEqual(Object.keys(calls).sort(), all.sort());
});

for (const [path, [who, request]] of Object.entries(methods)) {
  test(`${path} has the access level ${who}`, async (t) => {
    const { etcd, tokens } = await startWithUsers(t);
    const types = typesOf(path);
    const gateway = [...gatewayRoutes].filter(([, route]) => route.method === `/${path}`).map(([name]) => name);
    for (const caller of callers) {
      const token = tokens[caller];
      const verdict = await askGrpc(etcd, path, token);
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

for (const [call, [who]] of Object.entries(calls)) {
  test(`${call} has the access level ${who}`, async (t) => {
    const { etcd, tokens } = await startWithUsers(t);
    for (const caller of callers) {
      const response = await requestRoute(etcd, call, tokens[caller]);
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
    const result = await etcd.member.propose(command, { ...LONG_TIMEOUT, proposer: BY_MEMBER });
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

async function askGrpc(etcd: TestEtcd, path: string, token: string | null): Promise<Verdict> {
  const stream = openCall(etcd, path, token);
  try {
    // An accepted watch stays open, so its first response is enough.
    const reply = await stream.nextOrEnd();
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
  const body = JSON.parse(value);
  const { code, message } = typeof body.error === 'object' ? body.error : body;
  return verdictOf(code, message);
}
