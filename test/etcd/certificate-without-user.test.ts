/** Real clients of `quorate etcd`, with a certificate whose common name is not a user. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { createClient } from '../../client/index.ts';
import { tlsFetch } from '../../client/tls.ts';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { start } from '../cli/testing/program.ts';
import { etcdCommand } from '../harness/member-commands.ts';
import { makeClusterDirectory, ProcessCluster } from '../harness/process-cluster.ts';
import { until } from '../harness/until.ts';
import { etcdctl } from './etcdctl.ts';

const PASSWORD = 'secret';

test('a certificate without a user checks health, and clients that also have a password log in', async (t) => {
  const [ca, server, probe] = [await makeCa('test CA'), makeTlsPaths(t), makeTlsPaths(t)];
  await Promise.all([issue(ca, server, ['127.0.0.1']), issue(ca, probe, ['probe'])]);
  const source = new ProcessCluster(await makeClusterDirectory(), { tls: server, logsToFiles: true });
  const standby = new ProcessCluster(await makeClusterDirectory(), { logsToFiles: true });
  t.after(() => Promise.all([source.remove(), standby.remove()]));
  const flags = ['--client-cert-auth', `--trusted-ca-file=${server.caPath}`, '--bcrypt-cost=4'];
  await source.bootstrap(1, (member, all) => [process.execPath, CLI, ...etcdCommand(member, all, flags)]);
  await standby.bootstrap(1, (member, all) => [process.execPath, CLI, ...etcdCommand(member, all)]);
  const url = source.urls[0]!;
  const run = (command: string): Promise<string> =>
    etcdctl(
      url,
      `--cert=${probe.certPath}`,
      `--key=${probe.keyPath}`,
      `--cacert=${probe.caPath}`,
      ...command.split(' '),
    );
  const [cert, key] = [readFileSync(probe.certPath, 'utf8'), readFileSync(probe.keyPath, 'utf8')];
  const fetch = tlsFetch({ ca: ca.pem, cert, key });
  for (const member of [url, standby.urls[0]!])
    await until('readiness', async () => (await fetch(`${member}/readyz`)).ok, {
      retryOnError: true,
      timeoutMs: 180_000,
    });
  await run(`user add root:${PASSWORD}`);
  await run('user grant-role root root');

  // Both start while authentication is disabled, and so have no token.
  const client = createClient({ endpoints: [url], fetch, user: 'root', password: PASSWORD });
  await client.put('before', 'v');
  const passwordFile = join(source.directory, 'password');
  await writeFile(passwordFile, PASSWORD);
  await using following = start([
    ...[
      'follow',
      url,
      `--endpoints=${standby.urls[0]}`,
      '--source-user=root',
      `--source-password-file=${passwordFile}`,
    ],
    // The standby copies the source's users.
    `--user=root:${PASSWORD}`,
    ...[`--source-cert=${probe.certPath}`, `--source-key=${probe.keyPath}`, `--source-ca=${probe.caPath}`],
  ]);
  await following.printed('following from');
  await run('auth enable');

  await t.test('etcdctl without a password', async () => {
    for (const command of ['endpoint health --cluster', 'endpoint status', 'member list', 'alarm list'])
      await run(command);
    await assert.rejects(run('get before'), /user name is empty/);
    await assert.rejects(run('lease grant 60'), /user name is empty/);
    const log = join(source.directory, 'm1.log');
    await until(() => /"user":"probe".*certificate_user_unknown/.test(readFileSync(log, 'utf8')));
  });
  await t.test('the HTTP API', async () => {
    for (const path of ['/v1/status', '/v1/cluster', '/v1/events', '/v1/kv/before']) {
      const response = await fetch(url + path);
      assert.equal(response.status, 401, path);
      assert.doesNotMatch(await response.text(), /probe/);
    }
  });
  await t.test('the JSON gateway', async () => {
    for (const path of ['maintenance/status', 'maintenance/alarm', 'cluster/member/list', 'kv/range']) {
      const body = JSON.stringify(path === 'kv/range' ? { key: btoa('before') } : {});
      const response = await fetch(`${url}/v3/${path}`, { method: 'POST', body });
      assert.match(await response.text(), /user name is empty/, path);
    }
  });
  await t.test('etcdctl with a password', async () => {
    assert.equal(await run(`--user=root:${PASSWORD} get before`), 'before\nv\n');
  });
  await t.test("Quorate's client and a standby", async () => {
    assert.ok(await client.get('before'));
    const { revision } = await client.put('after', 'v');
    const copy = createClient({ endpoints: standby.urls, user: 'root', password: PASSWORD });
    await until('the standby to copy the write', async () => {
      assert.equal(following.child.exitCode, null, following.stderr);
      return (await copy.status()).revision === revision;
    });
  });
});
