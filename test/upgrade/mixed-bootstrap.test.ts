// @test {"needs": ["git-history", "etcd", "go"], "releaseOnly": true}

/** Starts the initial members of a `quorate etcd` cluster partly on an earlier release, and partly on this tree. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { releases } from '../../tools/release/releases.ts';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { etcdctl } from '../etcd/etcdctl.ts';
import { Host } from '../etcd/import/host.ts';
import { until } from '../harness/until.ts';
import { releasedTree } from './released-tree.ts';

const OLD_CLI = `${await releasedTree(releases.find(({ version }) => version === '0.2.0')!)}/cli/main.ts`;

async function createHosts(t: TestContext, origin: 'new' | 'restored'): Promise<[Host, Host, Host]> {
  const hosts = (await Host.create(t, 3)) as [Host, Host, Host];
  if (origin === 'new') return hosts;
  const [source] = await Host.create(t);
  await source.start('etcd');
  await etcdctl(source.url, 'put', 'restored', 'value');
  await etcdctl(source.url, 'snapshot', 'save', source.scratch('snapshot'));
  await source.stop();
  for (const { restoreFlags } of hosts) {
    await promisify(execFile)('etcdutl', ['snapshot', 'restore', source.scratch('snapshot'), ...restoreFlags]);
  }
  return hosts;
}

async function startAll(...hosts: Host[]): Promise<void> {
  await Promise.all(hosts.map((host) => host.start('quorate')));
}

for (const origin of ['new', 'restored'] as const) {
  const assertVotesAndHasData = async (late: Host, other: Host): Promise<void> => {
    await other.kill();
    await until('a quorum with the late member', () => etcdctl(late.url, 'put', 'key', 'value'), {
      retryOnError: true,
    });
    assert.equal(await etcdctl(late.url, 'get', 'restored'), origin === 'new' ? '' : 'restored\nvalue\n');
  };

  test(`a late member joins a ${origin} cluster of 0.2.0`, async (t) => {
    const [a, b, late] = await createHosts(t, origin);
    for (const host of [a, b]) host.cli = OLD_CLI;
    await startAll(a, b);
    await late.start('quorate');
    await late.stop();
    await late.start('quorate');
    await assertVotesAndHasData(late, a);
  });

  test(`a late member of 0.2.0 joins a ${origin} cluster after the upgrade that its error asks for`, async (t) => {
    const [a, b, late] = await createHosts(t, origin);
    await startAll(a, b);
    late.cli = OLD_CLI;
    assert.match(await late.refusal(), /cannot join the cluster: it uses data format \d+, .* Upgrade this member/);
    late.cli = CLI;
    await late.start('quorate');
    await assertVotesAndHasData(late, a);
  });
}

test('a majority of both releases bootstraps a new cluster', async (t) => {
  const [a, b] = await createHosts(t, 'new');
  b.cli = OLD_CLI;
  await startAll(a, b);
  await etcdctl(b.url, 'put', 'key', 'value');
  assert.equal(await etcdctl(a.url, 'get', 'key'), 'key\nvalue\n');
});

test('restored members wait without a fence until one release has a majority', async (t) => {
  const [a, b, c] = await createHosts(t, 'restored');
  for (const host of [b, c]) host.cli = OLD_CLI;
  for (const host of [a, b]) host.spawn('quorate');
  await a.logged(/it runs a release before 0\.3\.0: upgrade it/);
  assert.ok(!existsSync(a.path('member/snap/FENCED.txt')));
  await c.start('quorate');
  await a.logged(/ready to serve client requests/);
  assert.equal(await etcdctl(a.url, 'get', 'restored'), 'restored\nvalue\n');
});

for (const importer of ['0.3.0', 'this tree'] as const) {
  test(`a member of 0.3.0 takes part in an import by ${importer}`, async (t) => {
    const hosts = await createHosts(t, 'new');
    const [behind, current, absent] = hosts;
    await Promise.all(hosts.map((host) => host.start('etcd')));
    await behind.stop();
    await until('a write', () => etcdctl(current.url, 'put', 'key', 'value'), { retryOnError: true });
    await Promise.all([current.kill(), absent.kill()]);
    const [old, upgraded] = importer === '0.3.0' ? [current, behind] : [behind, current];
    old.cli = `${await releasedTree(releases.find(({ version }) => version === '0.3.0')!)}/cli/main.ts`;
    await startAll(behind, current);
    assert.equal(await etcdctl(behind.url, 'get', 'key'), 'key\nvalue\n');
    assert.match(await upgraded.log(), /etcd_data_not_compared/);
  });
}
