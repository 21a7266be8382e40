/** The operator's user management calls against a real member. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startTestEtcd } from '../../node/etcd/testing/start-test-etcd.ts';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { httpUsers } from './http-users.ts';
import type { Permission, UserChange } from './users.ts';

test('the admin token suffices to toggle authentication and to manage users, passwords and quotas', async (t) => {
  const directory = createTestDirectory(t);
  const tokenFile = join(directory, 'token');
  writeFileSync(tokenFile, 'secret');
  const { url, request } = await startTestEtcd(t, {}, { adminAuth: { tokenFile, certificateNames: null } });
  const users = httpUsers({ endpoints: [url], token: 'secret' });
  const get = async () => (await request('/v1/kv/a')).status;

  assert.equal(await get(), 404);
  await users.setAuthentication(true);
  await users.setAuthentication(true);
  assert.equal(await get(), 401);

  const role = 'raftuser/a';
  const prefix: Permission = { access: 'ReadWrite', key: 'YS8=', end: 'YTA=' };
  const key: Permission = { access: 'Read', key: 'Yg==', end: null };
  const changes: readonly UserChange[] = [
    { kind: 'AddRole', role },
    { kind: 'Grant', role, permission: prefix },
    { kind: 'Grant', role, permission: key },
    { kind: 'AddUser', user: 'raftuser/a/1', password: 'p' },
    { kind: 'GiveRole', user: 'raftuser/a/1', role },
  ];
  for (const change of changes) await users.change(change);
  assert.deepEqual(await users.read('raftuser/'), {
    isAuthEnabled: true,
    users: new Map([['raftuser/a/1', [role]]]),
    roles: new Map([[role, [prefix, key]]]),
    limits: [],
  });
  const accepted = async () => [
    await users.checkPassword('raftuser/a/1', 'p'),
    await users.checkPassword('raftuser/a/1', 'new'),
    await users.checkPassword('root', 'p'),
  ];
  assert.deepEqual(await accepted(), [true, false, false]);
  await users.change({ kind: 'SetPassword', user: 'raftuser/a/1', password: 'new' });
  await users.change({ kind: 'SetPassword', user: 'root', password: 'p' });
  assert.deepEqual(await accepted(), [false, true, true]);
  const limit = { prefix: 'ä&=/', keys: 3, bytes: null, writesPerSecond: 5 };
  await users.change({ kind: 'SetLimit', limit });
  assert.deepEqual((await users.read('')).limits, [limit]);
  await users.change({ kind: 'RemoveLimit', prefix: limit.prefix });
  assert.deepEqual((await users.read('')).limits, []);
  await users.change({ kind: 'Revoke', role, permission: prefix });
  await users.change({ kind: 'DeleteUser', user: 'raftuser/a/1' });
  assert.deepEqual((await users.read('')).users, new Map([['root', ['root']]]));
  assert.deepEqual((await users.read('')).roles, new Map([[role, [key]]]));
  await users.change({ kind: 'DeleteRole', role });

  await users.setAuthentication(false);
  assert.equal(await get(), 404);
});

test('a change with an unknown outcome is reported and not retried', async () => {
  let attempts = 0;
  const timingOut: typeof fetch = async () =>
    ++attempts === 1
      ? Response.json({ code: 14, message: 'etcdserver: request timed out' }, { status: 503 })
      : Response.json({ code: 9, message: 'etcdserver: role name already exists' }, { status: 400 });
  const users = httpUsers({ endpoints: ['http://a', 'http://b'], fetch: timingOut });
  await assert.rejects(users.change({ kind: 'AddRole', role: 'orders' }), { code: 'outcome_unknown' });
  assert.equal(attempts, 1);
});
