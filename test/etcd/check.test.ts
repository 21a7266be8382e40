import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { issueChain } from '../../node/transport/testing/certificate-cases.ts';
import { run } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { RealEtcd } from '../harness/real-etcd.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { GatewayClient } from './import/gateway-client.ts';
import { Host } from './import/host.ts';

test('the check runs beside a live etcd, and the start refuses what it reports before fencing etcd', async () => {
  await using resources = new AsyncDisposableStack();
  const { path } = resources.use(await temporaryDirectory());
  const etcd = resources.adopt(await RealEtcd.start([`--data-dir=${path}`]), (started) => started.remove());
  const peer = `https://127.0.0.1:${await freePorts(1)}`;
  const flags = [
    `--data-dir=${path}`,
    `--listen-client-urls=${etcd.url}`,
    `--advertise-client-urls=${etcd.url}`,
    `--listen-peer-urls=${peer}`,
    '--peer-auto-tls',
  ];
  const files = (): unknown[] => readdirSync(path, { recursive: true, encoding: 'utf8' }).sort();
  const before = files();

  const passed = await run(['etcd', 'check', ...flags], {
    env: { ETCD_ENABLE_V2: 'true', ETCD_DISCOVERY_SRV: 'db.test' },
  });
  assert.equal(passed.code, 0, passed.stdout + passed.stderr);
  assert.match(passed.stdout, /^warning +flags .*ETCD_ENABLE_V2.*^ok +disk space .*^ok +import time +about \d+ s$/ms);
  assert.match(passed.stdout, /^warning +flags .*ETCD_DISCOVERY_SRV: A new or replaced member cannot start/m);
  assert.doesNotMatch(passed.stdout, /ETCD_ENABLE_V2.*cannot start/);

  const env = { QUORATE_MIN_FREE_SPACE: '1TiB', QUORATE_RESUME_FREE_SPACE: '1TiB' };
  const missing = [`--peer-cert-file=${path}/missing`, `--peer-key-file=${path}/missing`];
  const failed = await run(['etcd', 'check', ...flags, ...missing], { env });
  assert.equal(failed.code, 1);
  assert.match(failed.stdout, /^failed +certificates +--peer-cert-file: .*^failed +disk space +the import needs/ms);
  assert.deepEqual(files(), before);

  await etcd.stop();
  assert.match((await run(['etcd', ...flags, ...missing])).stderr, /--peer-cert-file: cannot use/);
  assert.match((await run(['etcd', ...flags], { env })).stderr, /the import needs/);
  assert.deepEqual(readdirSync(`${path}/member/snap`), ['db']);
});

test('the check fails without data, unless the member is new', async () => {
  await using directory = await temporaryDirectory();
  const check = (...flags: string[]) => run(['etcd', 'check', `--data-dir=${directory.path}`, ...flags]);
  const [failed, passed] = [await check(), await check('--allow-empty')];
  assert.match(failed.stdout, /^failed +data .*no etcd data to import.*--allow-empty/m);
  assert.deepEqual([failed.code, passed.code], [1, 0]);
});

test('the check reports a leftover --force-new-cluster, a moved member, negative leases and a CORRUPT alarm', async (t) => {
  const [host, other] = (await Host.create(t, 2)) as [Host, Host];
  await Promise.all([host.start('etcd'), other.start('etcd')]);
  const client = new GatewayClient();
  const check = async (...flags: string[]): Promise<string> =>
    (await run(['etcd', 'check', ...host.restoreFlags, ...flags])).stdout;
  await until('the member list', async () => /^ok +data +member \w+ of cluster \w+, with m1, m2$/m.test(await check()));
  assert.match(await check('--force-new-cluster'), /^failed +flags +--force-new-cluster would remove/m);
  const moved = `--initial-advertise-peer-urls=http://127.0.0.2:${host.spec.peerPort}`;
  assert.match(await check(moved), /^warning +data +etcd_member_moved/m);
  await client.call(host, 'lease/grant', { ID: -255, TTL: 600 });
  await client.call(host, 'maintenance/alarm', { action: 'ACTIVATE', memberID: 1, alarm: 'CORRUPT' });
  const both = /^failed +data .*negative lease IDs such as -ff.*^failed +data .*CORRUPT/ms;
  await until('both failures', async () => both.test(await check()));
  await host.kill();
  assert.match(await check(), both);
  assert.match(await host.refusal(['--force-new-cluster']), /negative lease IDs such as -ff/);
});

test('an expired certificate fails the check if a listener uses it', async () => {
  await using directory = await temporaryDirectory();
  const { cert, key } = await issueChain([{}, { notBefore: new Date('2001-01-01'), notAfter: new Date('2002-01-01') }]);
  const file = `${directory.path}/expired.pem`;
  writeFileSync(file, `${cert}\n${key}`);
  const urls = ['listen', 'advertise'].map((kind) => `--${kind}-client-urls=https://127.0.0.1:2379`);
  const files = ['cert', 'key', 'peer-cert', 'peer-key'].map((kind) => `--${kind}-file=${file}`);
  const { code, stdout } = await run(['etcd', 'check', `--data-dir=${directory.path}`, ...urls, ...files]);
  assert.match(stdout, /^warning +certificates +certificate_expired: peer/m);
  assert.match(stdout, /^failed +certificates +certificate_expired: client/m);
  assert.equal(code, 1);
});
