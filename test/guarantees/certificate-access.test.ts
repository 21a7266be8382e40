/** The commands that `quorate cert` prints give each certificate exactly the access that its owner chose. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import test, { type TestContext } from 'node:test';
import { parseConfig } from '../../node/config/parse-config.ts';
import { SimpleTokens } from '../../node/server/auth/user-tokens.ts';
import { startTestCluster } from '../../node/server/testing/test-cluster.ts';
import { changeAuth, ENABLE, rootUser } from '../../node/server/testing/test-users.ts';
import { createTestDirectory } from '../harness/temporary-directory.ts';
import { runCommand, warningsOf } from './run-command.ts';
import { serveAsEtcd, serveAsNode } from './serve-member.ts';

function requireAuthOf(pki: string, member: string): string {
  const settings = parseConfig({ config: `${pki}/members/${member}/member.yaml` }, {}, (file) =>
    readFileSync(file, 'utf8'),
  );
  return String(settings.requireAuth);
}

async function start(t: TestContext, hasClientCa = true) {
  const pki = join(createTestDirectory(t), 'pki');
  const init = await runCommand(`cert init ${pki} m1=127.0.0.1`);
  const { member } = (await startTestCluster(t, 1)).machines[0]!;
  const { url } = await serveAsNode(t, member, {
    'client-tls-cert': `${pki}/members/m1/client.crt`,
    'client-tls-key': `${pki}/members/m1/client.key`,
    ...(hasClientCa && { 'client-tls-ca': `${pki}/ca/client-ca.crt`, 'require-auth': requireAuthOf(pki, 'm1') }),
  });
  const as = (user: string, line: string): string =>
    `${line} --connection ${pki}/users/${user}/connection.json --endpoints ${url} --timeout 60s`;
  const follow = async (output: string): Promise<void> => {
    for (const [, line] of output.matchAll(/^ {2}quorate (.*)$/gm)) await runCommand(as('admin', line!));
  };
  return { pki, init, member, as, follow };
}

test('a new cluster refuses keys until the command in its refusal has enabled authentication', async (t) => {
  const { pki, as, follow } = await start(t);
  await follow(await runCommand(`cert user ${pki} app`));
  const refusal = { code: 'unauthenticated', message: /run quorate auth enable --grant-root .* remove require-auth/ };
  for (const user of ['admin', 'app'])
    for (const line of ['put app/a 1', 'get app/a']) await assert.rejects(runCommand(as(user, line)), refusal);
  for (const line of ['status', 'member list', 'auth enable --grant-root']) await runCommand(as('admin', line));
  await runCommand(as('app', 'put app/a 1'));
  await assert.rejects(runCommand(as('app', 'get other')), { code: 'permission_denied' });
});

test('a member that is added to a cluster on certificates alone does not require authentication', async (t) => {
  const pki = join(createTestDirectory(t), 'pki');
  await runCommand(`cert init ${pki} m1=db1`);
  await runCommand(`cert member ${pki} m2=db2`);
  assert.deepEqual([requireAuthOf(pki, 'm1'), requireAuthOf(pki, 'm2')], ['true', 'false']);
});

test('a role limits its user from the start, and a name keeps its kind unless a flag changes it', async (t) => {
  const { pki, init, as, follow } = await start(t);
  await follow(init);
  await follow(init);
  const reissue = async (flags: string): Promise<void> => {
    await runCommand(`cert revoke ${pki} app`);
    await follow(await runCommand(`cert user ${pki} app${flags}`));
  };
  await follow(await runCommand(`cert user ${pki} app --admin`));
  await reissue('');
  for (let round = 0; round < 2; round++) {
    await runCommand(as('app', 'limit list'));
    await reissue(' --no-admin');
    await reissue('');
    await runCommand(as('app', 'put app/a 1'));
    await assert.rejects(runCommand(as('app', 'put other 1')), { code: 'permission_denied' });
    await assert.rejects(runCommand(as('app', 'user list')), { code: 'permission_denied' });
    await reissue(' --admin');
  }
  await follow(await runCommand(`cert user ${pki} root --admin`));
  await runCommand(as('root', 'limit list'));
});

test('while authentication is disabled, a grant and the status say that roles have no effect', async (t) => {
  const { as } = await start(t);
  const warns = async (line: string) => /no effect.*auth enable --grant-root/.test(await warningsOf(as('admin', line)));
  assert.equal(await warns('status'), false);
  await runCommand(as('admin', 'user add backup --no-password'));
  assert.deepEqual([await warns('user grant-role backup root'), await warns('status')], [true, true]);
  await runCommand(as('admin', 'auth enable --grant-root'));
  assert.deepEqual([await warns('user grant-role backup root'), await warns('status')], [false, false]);
});

test('--grant-root does not lock the administrator out of members that ignore certificates', async (t) => {
  const { member, as } = await start(t, false);
  await assert.rejects(runCommand(as('admin', 'auth enable --grant-root')), /disabled again.*--client-tls-ca/);
  assert.deepEqual([member.auth().isEnabled, member.auth().users.map(({ name }) => name)], [false, ['admin']]);
});

test("a page of another origin cannot use the browser's certificate", async (t) => {
  const { pki, member } = await start(t);
  await changeAuth(member, ...rootUser('root'), ...rootUser('admin'), ENABLE);
  const tls = {
    'cert-file': `${pki}/members/m1/client.crt`,
    'key-file': `${pki}/members/m1/client.key`,
    'trusted-ca-file': `${pki}/ca/client-ca.crt`,
    'client-cert-auth': 'true',
  };
  const [ca, cert, key] = ['client-ca.crt', 'client.crt', 'client.key'].map((file) =>
    readFileSync(`${pki}/users/admin/${file}`),
  );
  const origin = 'https://page.example.com';
  const token = new SimpleTokens().issue(member.auth(), member.auth().users[0]!, Date.now());
  for (const cors of ['', '*', origin]) {
    const { url } = await serveAsEtcd(t, member, { ...tls, cors });
    const ask = (headers: Record<string, string>): Promise<number | undefined> =>
      new Promise((resolve, reject) => {
        const options = { method: 'POST', headers, ca, cert, key, agent: false };
        request(`${url}/v3/auth/user/list`, options, (response) => resolve(response.resume().statusCode))
          .on('error', reject)
          .end('{}');
      });
    const callers: Record<string, string>[] = [{ origin }, { origin, authorization: token }, { origin: url }, {}];
    assert.deepEqual(await Promise.all(callers.map(ask)), [400, 200, 200, 200], `--cors=${cors}`);
  }
});

test('a revocation during a replacement of the CAs says what it leaves valid', async (t) => {
  const directory = createTestDirectory(t);
  const [pki, other] = [join(directory, 'pki'), join(directory, 'other')];
  for (const root of [pki, other]) await runCommand(`cert init ${root} m1=db1,m2=db2`);
  await runCommand(`cert replace-ca ${pki} trust --external ${other}/ca`);
  assert.match(await warningsOf(`cert revoke ${pki} admin`), /external CA.*admin/);
  await runCommand(`cert replace-ca ${pki} issue`);
  assert.match(await runCommand(`cert revoke ${pki} m2`), /finish this replacement.*\n.*replace-ca \S+ trust/);
  await runCommand(`cert replace-ca ${pki} finish`);
  assert.equal(await warningsOf(`cert revoke ${pki} admin`), '');
});

test('quorate cert names what a certificate cannot do', async (t) => {
  const pki = join(createTestDirectory(t), 'pki');
  assert.equal(await warningsOf(`cert init ${pki} m_1=db-1`), '');
  assert.match(await warningsOf(`cert member ${pki} m2=db2,m2=db_2`), /Java clients cannot connect to db_2 /);
  assert.match(await runCommand(`cert revoke ${pki} m2`), /still accept m2.*\n.*replace-ca/);
  assert.doesNotMatch(await runCommand(`cert revoke ${pki} admin`), /still accept/);
});
