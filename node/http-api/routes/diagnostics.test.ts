import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import type { ApiTop } from '../../../client/api/load.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { temporaryDirectory } from '../../../test/harness/temporary-directory.ts';
import { until } from '../../../test/harness/until.ts';
import { testClient } from '../../admission/testing/test-admission.ts';
import { bearer, enableAuth } from '../../etcd/testing/enable-auth.ts';
import { startTestApi } from '../testing/start-test-api.ts';

/** Sends an invalid request to each route, so 400 means that the caller was authorized. */
async function assertStatus(url: string, headers: Record<string, string>, status: number): Promise<void> {
  for (const [method, path] of [
    ['GET', 'top?seconds=61'],
    ['DELETE', 'top'],
    ['POST', 'profile?seconds=0'],
  ] as const) {
    assert.equal((await fetch(`${url}/v1/${path}`, { method, headers })).status, status, `${method} ${path}`);
  }
}

test('with authentication enabled, diagnostics require the root role', async (t) => {
  const etcd = await enableAuth(t);
  await etcd.asRoot('UserAdd', 'AuthUserAddRequest', { name: 'app', password: 'p' });
  await assertStatus(etcd.url, {}, 401);
  await assertStatus(etcd.url, bearer(await etcd.tokenOf('app', 'p')), 403);
  await assertStatus(etcd.url, bearer(await etcd.tokenOf('root', 'secret')), 400);
});

test('a member without a store accepts only the admin token', async (t) => {
  await using directory = await temporaryDirectory();
  const tokenFile = join(directory.path, 'token');
  await writeFile(tokenFile, 'admin');
  const open = await startTestApi(t);
  const guarded = await startTestApi(t, { adminAuth: { tokenFile, certificateNames: null } });
  for (const { member } of [open, guarded]) {
    t.mock.method(member, 'position', () => {
      throw new RequestError('parked', 'no data');
    });
  }
  await assertStatus(open.url, {}, 503);
  await assertStatus(guarded.url, bearer('wrong'), 401);
  await assertStatus(guarded.url, bearer('admin'), 400);
});

test('gRPC and HTTP requests record their user and keys', async (t) => {
  const etcd = await enableAuth(t);
  const headers = bearer(await etcd.tokenOf('root', 'secret'));
  const seen: string[] = [];
  etcd.member.admission.onRequestEnd(({ user, range }) => range && seen.push(`${user} ${range.key} ${range.rangeEnd}`));
  await etcd.asRootOf('KV/Put', 'PutRequest', { key: Buffer.from('a/1') });
  await etcd.asRootOf('KV/Range', 'RangeRequest', { key: Buffer.from('a/2') });
  await (await fetch(`${etcd.url}/v1/kv?prefix=b/`, { headers })).text();
  await until('three requests', async () => seen[2] ?? null);
  assert.deepEqual(seen, ['root a/1 null', 'root a/2 null', 'root b/ b0']);
});

test('top names the largest consumer while the member refuses other requests', async (t) => {
  const { member, request } = await startTestApi(t, { budgetBytes: 1 << 20, limits: { maxRequestsInFlight: 0 } });
  member.admission.begin(testClient(member.admission, '10.0.0.9'), '/KV/Range').hold(8 << 20);
  assert.equal((await request('/v1/kv/a')).status, 429);
  const top = (await (await request('/v1/top?seconds=1&limit=1')).json()) as ApiTop;
  assert.deepEqual(
    top.clients.map((one) => [one.client, one.memory_bytes]),
    [['10.0.0.9:50000', 8 << 20]],
  );
  assert.equal(top.running_requests[0]?.method, 'KV/Range');
});

test('an administrator disconnects one connection or a host, but another origin cannot', async (t) => {
  const { member, port, request, logged } = await startTestApi(t);
  const sockets = [0, 1].map(() => connect(port, '127.0.0.1'));
  for (const socket of sockets) {
    socket.write('GET /v1/watch?prefix=a HTTP/1.1\r\nHost: localhost\r\n\r\n');
    await once(socket, 'data');
  }
  const closed = sockets.map((socket) => once(socket, 'close'));
  const disconnect = (address: string, headers = {}) =>
    request(`/v1/top?client=${address}`, { method: 'DELETE', headers });
  assert.equal((await disconnect('127.0.0.1', { origin: 'http://other.example' })).status, 403);
  assert.deepEqual(await (await disconnect(`127.0.0.1:${sockets[0]!.localPort}`)).json(), { disconnected: 1 });
  await closed[0];
  assert.equal(logged[0]?.event, 'client_disconnected');
  assert.equal((await disconnect('127.0.0.1')).status, 200);
  await closed[1];
  await until('the watches to end', async () => member.admission.requests.size === 0 || null);
});

test('one profile is recorded at a time, and a canceled one stops', async (t) => {
  const { member, request } = await startTestApi(t);
  const { requests } = member.admission;
  const cancel = new AbortController();
  const canceled = assert.rejects(request('/v1/profile?seconds=60', { method: 'POST', signal: cancel.signal }), {
    name: 'AbortError',
  });
  await until('the recording', async () => [...requests.values()].find(({ isStream }) => isStream) ?? null);
  const record = () => request('/v1/profile?seconds=1', { method: 'POST' });
  assert.equal((await record()).status, 429);
  cancel.abort();
  await canceled;
  await until('the cancellation', async () => requests.size === 0 || null);
  const { samples } = (await (await record()).json()) as { samples: number[] };
  assert.ok(samples.length > 0);
});

test('top lists limits with their usage, lagging watches, and at most `limit` requests that will end', async (t) => {
  const { member, request } = await startTestApi(t);
  const { admission } = member;
  const client = testClient(admission, '10.0.0.9');
  admission.begin(client, '/Watch/Watch').isStream = true;
  for (const method of ['/KV/Range', '/KV/Put', '/KV/Txn']) admission.begin(client, method);
  const range = { key: Buffer.from('a'), rangeEnd: null };
  t.mock.method(member, 'laggingWatches', () => [{ client, range, revisionsBehind: 7 }]);
  const top = (await (await request('/v1/top?seconds=1&limit=2')).json()) as ApiTop;
  assert.deepEqual(
    top.running_requests.map(({ method }) => method),
    ['KV/Range', 'KV/Put'],
  );
  assert.partialDeepStrictEqual(top.lagging_watches, [{ client: client.address, revisions_behind: 7 }]);
  for (const { name, usage } of admission.limits.states.values()) {
    const shown = top.limits.find((limit) => limit.name === name)!;
    assert.deepEqual([shown.capacity, typeof shown.used], usage ? [usage().limit, 'number'] : [null, 'object'], name);
  }
});

test('a disconnect spares other hosts, and is logged only if it had an effect', async (t) => {
  const { request, logged } = await startTestApi(t);
  const reply = await request('/v1/top?client=10.0.0.9', { method: 'DELETE' });
  assert.deepEqual([await reply.json(), logged], [{ disconnected: 0 }, []]);
});
