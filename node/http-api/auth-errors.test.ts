// @test {"suite": "integration"}

/** Tests that the HTTP API says why it rejects a user or a token. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { bearer, enableAuth } from '../etcd/testing/enable-auth.ts';
import { errorOf } from './testing/start-test-api.ts';

/** Starts a member with the admin token `admin` and a user `app` who can only read the prefix `app/`. */
async function start(t: TestContext) {
  const directory = createTestDirectory(t);
  const tokenFile = join(directory, 'token');
  await writeFile(tokenFile, 'admin\n');
  const auth = await enableAuth(t, undefined, { adminAuth: { tokenFile, certificateNames: null } });
  await auth.asRoot('UserAdd', 'AuthUserAddRequest', { name: 'app', password: 'secret' });
  await auth.asRoot('RoleAdd', 'AuthRoleAddRequest', { name: 'app' });
  await auth.asRoot('UserGrantRole', 'AuthUserGrantRoleRequest', { user: 'app', role: 'app' });
  const perm = { permType: 0, key: Buffer.from('app/'), range_end: Buffer.from('app0') };
  await auth.asRoot('RoleGrantPermission', 'AuthRoleGrantPermissionRequest', { name: 'app', perm });
  const send = (token: string, call: string, body: string | null = null) => {
    const [method, path] = call.split(' ') as [string, string];
    return auth.request(path, { method, body, headers: bearer(token) });
  };
  const [app, root] = [await auth.tokenOf('app', 'secret'), await auth.tokenOf('root', 'secret')];
  const denial = async (call: string, body?: string): Promise<string> => {
    const { code, message } = await errorOf(await send(app, call, body));
    assert.equal(code, 'permission_denied');
    return message;
  };
  return { send, root, denial };
}

test('permission_denied names the missing permission and the requested keys', async (t) => {
  const { denial } = await start(t);
  assert.equal(await denial('PUT /v1/kv/app/a', '1'), "user 'app' lacks write permission on key 'app/a'");
  const read = "user 'app' lacks read permission on";
  assert.equal(await denial('GET /v1/kv/%FF'), `${read} key 'base64:/w=='`);
  assert.equal(await denial(`GET /v1/kv/${'k'.repeat(5000)}`), `${read} key '${'k'.repeat(200)}…'`);
  assert.equal(await denial('GET /v1/kv?prefix=other/'), `${read} prefix 'other/'`);
  assert.equal(await denial('GET /v1/kv?prefix='), `${read} the whole keyspace`);
  assert.equal(await denial('GET /v1/kv?from=a&to=c'), `${read} the range from 'a' to 'c'`);
  assert.equal(await denial('GET /v1/kv?from=app/'), `${read} the range from 'app/' to the last key`);
  const txn = '{"then": [{"get": {"key": "app/a"}}, {"get": {"key": "b"}}]}';
  assert.equal(await denial('POST /v1/txn', txn), `${read} key 'b'`);
  assert.equal(await denial('GET /v1/limits'), "user 'app' does not have the root role, which this call requires");
});

test('permission_denied does not reveal the keys of a lease', async (t) => {
  const { send, root, denial } = await start(t);
  assert.ok((await send(root, 'POST /v1/leases', '{"id": "7", "ttl_seconds": 600}')).ok);
  assert.ok((await send(root, 'PUT /v1/kv/hidden?lease=7', '1')).ok);
  const lacks = (permission: string, lease: string) =>
    `user 'app' lacks ${permission} permission on a key attached to ${lease}`;
  assert.equal(await denial('DELETE /v1/leases/7'), lacks('write', 'lease 7'));
  assert.equal(await denial('POST /v1/leases/7/keepalive'), lacks('write', 'lease 7'));
  assert.equal(await denial('GET /v1/leases/7?keys=true'), lacks('read', 'lease 7'));
  assert.equal(await denial('GET /v1/leases'), lacks('read', 'one of the leases'));
});

test('a write with the admin token is told to log in, and other tokens are still invalid', async (t) => {
  const { send } = await start(t);
  const writes = [
    ['PUT /v1/kv/a', '1'],
    ['POST /v1/txn', '{"then": [{"delete": {"key": "a"}}]}'],
  ] as const;
  for (const [call, body] of writes) {
    const admin = await errorOf(await send('admin', call, body));
    assert.deepEqual([admin.status, admin.code], [401, 'unauthenticated']);
    assert.match(admin.message, /^the admin token does not authorize this call: .* log in as a user/);
    assert.equal((await errorOf(await send('other', call, body))).message, 'the token is not valid');
  }
});
