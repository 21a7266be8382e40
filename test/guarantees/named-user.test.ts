/** The user that a caller names makes the call, whichever certificate the connection has. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test, { type TestContext } from 'node:test';
import { PLACEHOLDER_TOKEN } from '../../client/api/placeholder-token.ts';
import { tlsFetch } from '../../client/tls.ts';
import { SimpleTokens } from '../../node/server/auth/user-tokens.ts';
import { startTestCluster } from '../../node/server/testing/test-cluster.ts';
import { changeAuth, ENABLE, rootUser } from '../../node/server/testing/test-users.ts';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { Caller, findOthers, type Outcome } from './caller.ts';
import { runCommand } from './run-command.ts';
import { serveAsEtcd, serveAsNode } from './serve-member.ts';

const ca = await makeCa('clients');
const ADMIN_CALLS = ['GET /v1/snapshot', 'GET /v1/limits', 'etcdserverpb.Auth/UserList'];

async function issueFor(t: TestContext, name: string) {
  const paths = makeTlsPaths(t);
  await issue(ca, paths, [name, '127.0.0.1']);
  const tls = { ca: ca.pem, cert: readFileSync(paths.certPath, 'utf8'), key: readFileSync(paths.keyPath, 'utf8') };
  return { ...paths, tls };
}

async function start(t: TestContext, mode: 'node' | 'etcd') {
  const { member } = (await startTestCluster(t, 1)).machines[0]!;
  const app = { kind: 'AddUser', name: 'app', passwordHash: 'x' } as const;
  await changeAuth(member, ...rootUser('root'), ...rootUser('admin'), app);
  const { certPath, keyPath, caPath } = await issueFor(t, 'm1');
  const { url } = await (mode === 'node'
    ? serveAsNode(t, member, { 'client-tls-cert': certPath, 'client-tls-key': keyPath, 'client-tls-ca': caPath! })
    : serveAsEtcd(t, member, {
        'cert-file': certPath,
        'key-file': keyPath,
        'trusted-ca-file': caPath!,
        'client-cert-auth': 'true',
      }));
  const tokenOf = (user: string): string =>
    new SimpleTokens().issue(member.auth(), member.auth().users.find(({ name }) => name === user)!, Date.now());
  return { member, url, tokenOf };
}

for (const mode of ['node', 'etcd'] as const) {
  test(`quorate ${mode}: with authentication, a token overrides an administrator's certificate`, async (t) => {
    const { member, url, tokenOf } = await start(t, mode);
    const { tls } = await issueFor(t, 'admin');
    const expect = async (token: string, outcome: Outcome['kind'], calls: readonly string[]): Promise<void> => {
      const caller = await Caller.connect(t, url, { tls, token });
      const asked = calls.map((name) => [name, caller.ask(name)] as const);
      assert.deepEqual(await findOthers([outcome], asked), []);
    };
    await expect(PLACEHOLDER_TOKEN, 'Served', [...ADMIN_CALLS, 'etcdserverpb.KV/Put']);
    await changeAuth(member, ENABLE);
    await expect(PLACEHOLDER_TOKEN, 'Unauthenticated', [...ADMIN_CALLS, 'etcdserverpb.KV/Put']);
    await expect(PLACEHOLDER_TOKEN, 'Served', ['GET /v1/status']);
    await expect(tokenOf('app'), 'Denied', ADMIN_CALLS);
    await expect(tokenOf('root'), 'Served', ADMIN_CALLS);
  });

  test(`quorate ${mode}: a token without its scheme, or an empty one, does not fall back to the certificate`, async (t) => {
    const { member, url, tokenOf } = await start(t, mode);
    const { tls } = await issueFor(t, 'admin');
    await changeAuth(member, ENABLE);
    const statusWith = async (authorization: string): Promise<number> => {
      const response = await tlsFetch(tls)(`${url}/v1/limits`, { headers: { authorization } });
      await response.arrayBuffer();
      return response.status;
    };
    // A proxy may forward its own Basic credentials.
    const headers = [tokenOf('app'), tokenOf('root'), 'Bearer ', 'Basic eDp5'];
    assert.deepEqual(await Promise.all(headers.map(statusWith)), [403, 200, 401, 200]);
  });

  test(`quorate ${mode}: a certificate manages users, roles and alarms if it has the root role`, async (t) => {
    const { url } = await start(t, mode);
    const runAs = async (user: string) => {
      const { caPath, certPath, keyPath } = await issueFor(t, user);
      return (line: string) =>
        runCommand(`${line} --endpoints ${url} --ca ${caPath} --cert ${certPath} --key ${keyPath} --timeout 60s`);
    };
    const [admin, app, unknown] = [await runAs('admin'), await runAs('app'), await runAs('unknown')];
    for (const line of ['auth enable', 'auth enable', 'role add r', 'user grant-role app r', 'alarm list'])
      await admin(line);
    assert.match(await admin('user list'), /app/);
    await assert.rejects(app('user grant-role app root'), { code: 'permission_denied' });
    await assert.rejects(unknown('user list'), { code: 'unauthenticated' });
    await admin('auth disable');
  });
}
