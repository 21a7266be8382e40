// @test {"releaseOnly": true}

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { type TestContext, test } from 'node:test';
import { startCluster } from '../../cli/fixture/index.ts';
import { FixtureCluster } from '../../cli/up/fixture-cluster.ts';
import { createClient } from '../../client/client.ts';
import { AuthApi } from '../../client/gateway/auth-api.ts';
import { FakeMember, json } from '../../client/testing/fake-member.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';

const timeoutMs = 60_000;

function setVariables(t: TestContext, variables: Readonly<Record<string, string>>): void {
  t.mock.property(process, 'env', { ...process.env, ...variables });
}

/** The data directories and the members of clusters with this TMPDIR. */
function listRemains(directory: string): string[] {
  const processes = globSync('/proc/[0-9]*').map((entry) => {
    try {
      return readFileSync(`${entry}/cmdline`, 'utf8');
    } catch {
      return '';
    }
  });
  return [...globSync(`${directory}/quorate-test-*`), ...processes.filter((line) => line.includes(directory))];
}

test('a cluster fails over, loses its quorum, and restarts with its data', async () => {
  await using cluster = await startCluster({ members: 3 });
  const client = createClient({ endpoints: cluster.endpoints, timeoutMs });
  assert.equal((await client.put('a', '1')).revision, 2);
  const first = await cluster.leader();
  await first.kill();
  const second = await cluster.leader();
  assert.notEqual(second, first);
  await client.put('a', '2');

  await Promise.all(cluster.members.map((member) => member.kill()));
  await assert.rejects(cluster.leader(), /no quorum.*: restart m1, m2, m3$/);
  await first.restart();
  await assert.rejects(cluster.leader(), /no quorum/);
  await assert.rejects(fetch(second.endpoint), /fetch failed/);
  const [, leader] = await Promise.all([second.restart(), cluster.leader()]);
  assert.equal(leader, second);
  assert.equal((await client.at(first.endpoint).get('a'))?.value, '2');
});

test('a cluster ignores the settings and the proxy in the environment, and stop() leaves nothing', async (t) => {
  await using directory = await temporaryDirectory();
  await using other = await FakeMember.start(json(502, {}));
  setVariables(t, {
    TMPDIR: directory.path,
    QUORATE_JOIN: other.url,
    ETCD_ROOT_PASSWORD: 'secret',
    NODE_OPTIONS: '--require=./absent.cjs',
    NODE_USE_ENV_PROXY: '1',
    http_proxy: other.url,
    no_proxy: 'none.invalid',
  });
  const cluster = await startCluster();
  await createClient({ endpoints: cluster.endpoints, timeoutMs }).put('a', '1');
  assert.deepEqual(other.asked, []);
  assert.equal(listRemains(directory.path).length, 2);

  const restarting = assert.rejects(cluster.members[0]!.restart(), /has been stopped/);
  await Promise.all([cluster.stop(), cluster.stop(), restarting]);
  assert.deepEqual(listRemains(directory.path), []);
  await cluster.stop();
  await assert.rejects(cluster.leader(), /has been stopped/);
});

test("a failed restart rejects with the member's error, and the next one works, also with authentication", async () => {
  await using cluster = await startCluster();
  const auth = new AuthApi({ endpoints: cluster.endpoints, timeoutMs });
  await auth.change('user/add', { name: 'root', password: 'secret' });
  await auth.change('user/grant', { user: 'root', role: 'root' });
  await auth.setEnabled(true);
  const member = await cluster.leader();
  await member.kill();
  {
    await using other = createServer().listen(Number(new URL(member.endpoint).port) + 1, '127.0.0.1');
    await once(other, 'listening');
    await assert.rejects(member.restart(), /member m1 exited with code 1: cannot listen on .*the port is in use/);
  }
  await member.restart();
  assert.equal(await cluster.leader(), member);
});

test("a failed start rejects with the member's error", async (t) => {
  await using directory = await temporaryDirectory();
  writeFileSync(`${directory.path}/m1`, '');
  const cluster = new FixtureCluster(directory.path);
  t.after(() => cluster.stop());
  await assert.rejects(cluster.start(1), /member m1 exited with code 1: cannot use the data directory/);
});

test('invalid options and an unusable temporary directory are named', async (t) => {
  await using directory = await temporaryDirectory();
  setVariables(t, { TMPDIR: directory.path });
  for (const options of [3, { member: 3 }]) await assert.rejects(startCluster(options as never), /unknown options/);
  await assert.rejects(startCluster({ members: 8 }), /members: 8 must be a whole number from 1 to 7/);
  assert.deepEqual(listRemains(directory.path), []);
  writeFileSync(`${directory.path}/file`, '');
  process.env['TMPDIR'] = `${directory.path}/file`;
  await assert.rejects(startCluster(), /exited with code 1\nquorate: cannot use .*\/file\//);
});

for (const ending of ['is killed during the start', 'is killed', 'does not call stop()']) {
  test(`nothing remains if the test process ${ending}`, async (t) => {
    await using directory = await temporaryDirectory();
    const program = `
      const { startCluster } = await import('quorate/testing');
      await startCluster();
      console.log('ready');
      process.stdin.resume();`;
    const child = spawn(process.execPath, ['--input-type=module', '--eval', program], {
      cwd: import.meta.dirname,
      env: { ...process.env, TMPDIR: directory.path },
      detached: true,
    });
    t.after(() => child.kill());
    await until('a member', () => listRemains(directory.path).length === 2);
    if (ending !== 'is killed during the start') await until('the start', () => child.stdout.read() !== null);
    if (ending === 'does not call stop()') child.stdin.end();
    else process.kill(-child.pid!, 'SIGKILL');
    await until('the cleanup', () => listRemains(directory.path).length === 0);
  });
}
