/** Tests the limits that etcd's flags set, on a member that runs as `quorate etcd`. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Settings } from 'node:http2';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from '../../client/index.ts';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { run, start as startCommand } from '../cli/testing/program.ts';
import { etcdCommand } from '../harness/member-commands.ts';
import { makeClusterDirectory, ProcessCluster } from '../harness/process-cluster.ts';
import { RealEtcd } from '../harness/real-etcd.ts';
import { until } from '../harness/until.ts';
import { etcdctl } from './etcdctl.ts';

type Status = { header: { revision: string }; dbSize: string; dbSizeInUse: string; dbSizeQuota: string };

async function start(t: TestContext, flags: readonly string[]): Promise<ProcessCluster> {
  const cluster = new ProcessCluster(await makeClusterDirectory());
  t.after(() => cluster.remove());
  await cluster.bootstrap(1, (member, all) => [process.execPath, CLI, ...etcdCommand(member, all, flags)]);
  await ready(cluster);
  return cluster;
}

function ready({ urls }: ProcessCluster): Promise<boolean> {
  return until('readiness', async () => (await fetch(`${urls[0]}/readyz`)).ok, { retryOnError: true });
}

function post(url: string, path: string, body: object, headers: Record<string, string> = {}): Promise<Response> {
  return fetch(`${url}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), headers });
}

async function statusOf(url: string): Promise<Status> {
  return (await (await post(url, 'maintenance/status', {})).json()) as Status;
}

test("the quota raises NOSPACE, which survives a restart and ends with etcd's procedure", async (t) => {
  const cluster = await start(t, ['--quota-backend-bytes=50000']);
  const url = cluster.urls[0]!;
  const put = (): Promise<string> => etcdctl(url, 'put', 'k', 'x'.repeat(20_000));
  await put();
  await put();
  await assert.rejects(put(), /database space exceeded/);
  const { dbSize, dbSizeQuota, header } = await statusOf(url);
  assert.deepEqual([dbSize, dbSizeQuota], [String(4096 + 2 * 20_033), '50000']);
  assert.match(
    await (await fetch(`${url}/metrics`)).text(),
    new RegExp(`^etcd_mvcc_db_total_size_in_bytes ${dbSize}$`, 'm'),
  );

  await cluster.kill(cluster.members[0]!);
  cluster.restart(cluster.members[0]!);
  await ready(cluster);
  await until('the size', async () => (await statusOf(url)).dbSize === dbSize);
  assert.match(await etcdctl(url, 'alarm', 'list'), /^memberID:\d+ +alarm:NOSPACE/);
  assert.equal((await fetch(`${url}/v1/kv/small`, { method: 'PUT', body: 'x' })).status, 507);
  assert.equal((await fetch(`${url}/health`)).status, 503);

  await etcdctl(url, 'compact', header.revision);
  await etcdctl(url, 'defrag');
  await etcdctl(url, 'alarm', 'disarm');
  assert.equal(await put(), 'OK\n');
  assert.equal((await fetch(`${url}/health`)).status, 200);
});

test("the size is below etcd's for the same writes, even after etcd has defragmented", async (t) => {
  const etcd = await RealEtcd.start();
  t.after(() => etcd.remove());
  const url = (await start(t, [])).urls[0]!;
  assert.equal((await statusOf(url)).dbSizeQuota, String(2 * 1024 ** 3));
  // The sizes are in ascending order, so that large values cannot hide the overhead of small ones.
  for (const bytes of [0, 30, 500, 4000]) {
    for (let batch = 0; batch < 10; batch++) {
      const value = btoa('x'.repeat(bytes));
      const success = Array.from({ length: 128 }, (_, n) => ({ request_put: { key: btoa(`${batch}/${n}`), value } }));
      for (const each of [url, etcd.url]) assert.equal((await post(each, 'kv/txn', { success })).status, 200);
    }
    await etcdctl(etcd.url, 'defrag');
    const [own, etcds] = [Number((await statusOf(url)).dbSize), Number((await statusOf(etcd.url)).dbSize)];
    assert.ok(own < etcds && own > 1280 * bytes, `${own} and ${etcds} bytes with values of ${bytes}`);
  }
});

test('the stream limit is announced, and an unused token expires', async (t) => {
  const url = (await start(t, ['--max-concurrent-streams=7', '--auth-token-ttl=1'])).urls[0]!;
  const session = connect(url);
  const [settings] = (await once(session, 'remoteSettings')) as [Settings];
  session.close();
  assert.equal(settings.maxConcurrentStreams, 7);

  await etcdctl(url, 'user', 'add', 'root:secret');
  await etcdctl(url, 'auth', 'enable');
  const login = await post(url, 'auth/authenticate', { name: 'root', password: 'secret' });
  const { token } = (await login.json()) as { token: string };
  // Polling would renew the token.
  await sleep(1100);
  const expired = await post(url, 'maintenance/status', {}, { authorization: token });
  assert.match(await expired.text(), /invalid auth token/);
});

test('a standby stays below its quota if a client compacts its source, and accepts writes after a failover', async (t) => {
  const flags = ['--quota-backend-bytes=200000'];
  const clusters = await Promise.all([start(t, flags), start(t, flags)]);
  const [source, standby] = [
    createClient({ endpoints: clusters[0].urls }),
    createClient({ endpoints: clusters[1].urls }),
  ];
  const args = ['follow', clusters[0].urls[0]!, `--endpoints=${clusters[1].urls[0]}`];
  await using following = startCommand(args);
  await following.printed('following from');
  const value = 'x'.repeat(30_000);
  for (let count = 0; count < 10; count += 1) {
    await until('space on the source', async () => (await source.status()).backend_quota!.used_bytes < 160_000);
    const { revision } = await source.put('k', value);
    await until('the write to arrive', async () => (await standby.followed()).revision === revision);
    await source.compact(revision);
  }
  const failedOver = await run([...args, '--failover', '--yes']);
  assert.equal(failedOver.code, 0, failedOver.stderr);
  await standby.put('k', 'promoted');
});
