/** Tests a member with `--require-auth` through the steps in which the operator bootstraps and secures a cluster. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { createClient, formCluster } from '../../client/index.ts';
import { httpUsers } from '../../operator/members/http-users.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';

test('a member that requires authentication serves only administrators while it is disabled', async (t) => {
  const cluster = await LocalCluster.form(1);
  t.after(() => cluster.remove());
  const tokenFile = join(cluster.directory, 'token');
  await writeFile(tokenFile, 'secret');
  const member = await cluster.add(['--require-auth', `--admin-token-file=${tokenFile}`]);
  const { url, name } = member;
  const admin = { endpoints: [url], token: 'secret', timeoutMs: 60_000 };
  await formCluster(createClient(admin), [{ endpoint: url, name }]);
  await until('a ready member', async () => (await fetch(`${url}/readyz`)).ok);

  const post = (path: string, body: object) => fetch(`${url}${path}`, { method: 'POST', body: JSON.stringify(body) });
  const assertClosed = async (): Promise<void> => {
    assert.equal((await fetch(`${url}/v1/kv/a`, { method: 'PUT', body: 'b' })).status, 401);
    assert.equal((await fetch(`${url}/v1/kv/a`)).status, 401);
    for (const call of ['kv/put', 'kv/range', 'kv/deleterange'])
      assert.match(await (await post(`/v3/${call}`, { key: 'YQ==' })).text(), /user name is empty/, call);
    assert.match(await (await post('/v3/lease/grant', { TTL: 60 })).text(), /user name is empty/);
    assert.equal((await post('/v3/auth/role/add', { name: 'mine' })).ok, false);
  };
  await assertClosed();

  const users = httpUsers(admin);
  assert.equal((await users.read('')).isAuthEnabled, false);
  await users.change({ kind: 'AddUser', user: 'root', password: 'password' });
  await users.setAuthentication(true);
  await assertClosed();
  const login = await post('/v3/auth/authenticate', { name: 'root', password: 'password' });
  const { token } = (await login.json()) as { token: string };
  await createClient({ ...admin, token }).put('a', 'b');

  await users.setAuthentication(false);
  await assertClosed();
});
