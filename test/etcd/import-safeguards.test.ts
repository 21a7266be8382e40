// @test {"releaseOnly": true}

/** On a cluster in an unusual state, the import serves what etcd's majority would serve, or refuses before the fence. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { rename, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { isFenced } from '../../node/migration/etcd-directory/fence.ts';
import { freePorts } from '../harness/free-ports.ts';
import { until } from '../harness/until.ts';
import { etcdctl } from './etcdctl.ts';
import { GatewayClient } from './import/gateway-client.ts';
import { Host, ONLY_IN_WAL, type Program } from './import/host.ts';

const FORCE = ['--force-new-cluster'];
const threeHosts = async (t: TestContext) => (await Host.create(t, 3)) as [Host, Host, Host];
const killAll = (hosts: readonly Host[]) => Promise.all(hosts.map((host) => host.kill()));
const valueAt = async ({ url }: Host) => (await etcdctl(url, 'get', 'key', '--print-value-only')).trim();
const peerUrlOf = ({ spec }: Host): string => `http://127.0.0.1:${spec.peerPort}`;

function startAll(hosts: readonly Host[], program: Program, flags = (_: Host): readonly string[] => []) {
  return Promise.all(hosts.map((host) => host.start(program, flags(host))));
}

async function restore(host: Host, snapshot: string): Promise<void> {
  await rm(host.spec.directory, { recursive: true, force: true });
  await promisify(execFile)('etcdutl', ['snapshot', 'restore', snapshot, ...host.restoreFlags]);
}

/** Saves a snapshot after setting `key` to each value. */
async function snapshotsOf(t: TestContext, ...values: string[]): Promise<string[]> {
  const [source] = await Host.create(t);
  await source.start('etcd');
  for (const value of values) {
    await etcdctl(source.url, 'put', 'key', value);
    await etcdctl(source.url, 'snapshot', 'save', source.scratch(value));
  }
  await source.kill();
  return values.map((value) => source.scratch(value));
}

/** Runs etcd until every member's database has `key`. */
async function runEtcd(hosts: readonly Host[], flags = (_: Host): readonly string[] => []): Promise<void> {
  await startAll(hosts, 'etcd', flags);
  await etcdctl(hosts[0]!.url, 'put', 'key', 'value');
  for (const host of hosts) {
    await valueAt(host);
    await etcdctl(host.url, 'snapshot', 'save', host.scratch('committed'));
  }
}

function assertUnfenced(...hosts: Host[]): void {
  assert.ok(!hosts.some(({ spec }) => isFenced(spec.directory)));
}

test('members that import while a forced survivor is down stop when it returns', async (t) => {
  const [survivor, ...others] = await threeHosts(t);
  await runEtcd([survivor, ...others]);
  await survivor.kill();
  assert.match(await survivor.refusal(FORCE), /would split the cluster, because a majority .* still runs etcd/);
  await killAll(others);
  await survivor.start('quorate', FORCE);
  assert.match(await others[0].refusal(), /has no member \w+\. It was removed, or .* --force-new-cluster/);
  assertUnfenced(...others);
  await survivor.stop();
  await startAll(others, 'quorate');
  await survivor.start('quorate');
  for (const host of others) await host.logged(/a quorum recovery at \S+ has replaced this member's cluster/);
  await etcdctl(survivor.url, 'put', 'key', 'of-survivor');
});

test('a leftover --force-new-cluster does not split a cluster that the others have imported', async (t) => {
  const [forced, ...others] = await threeHosts(t);
  await runEtcd([forced, ...others]);
  await killAll([forced, ...others]);
  await startAll(others, 'quorate');
  assert.match(await forced.refusal(FORCE), /would split the cluster, because the member at \S+ has already imported/);
  assertUnfenced(forced);
  await forced.start('quorate');
  assert.equal(await valueAt(forced), 'value');
});

test('of two forced survivors, the later one stops', async (t) => {
  const [first, second] = await threeHosts(t);
  await runEtcd([first, second]);
  await killAll([first, second]);
  await first.start('quorate', FORCE);
  await first.stop();
  await second.start('quorate', FORCE);
  await first.start('quorate');
  await second.logged(/a quorum recovery at \S+ has replaced this member's cluster/);
});

test('members without data do not bootstrap beside a member that waits to import', async (t) => {
  const [holder, ...empty] = await threeHosts(t);
  await runEtcd([holder, ...empty]);
  await killAll([holder, ...empty]);
  holder.spawn('quorate');
  await holder.logged(/etcd_import_waits/);
  for (const host of empty) {
    await rename(host.spec.directory, host.scratch('unmounted'));
    host.spawn('quorate');
  }
  for (const host of empty)
    await host.logged(/waiting for the existing cluster.*importing etcd's data.*check --data-dir/);
});

for (const difference of ['other values', 'missing writes', 'missing writes and a database that lags'] as const) {
  test(`a member with ${difference} does not replace the majority's data`, async (t) => {
    const hosts = await threeHosts(t);
    const [first, second, diverged] = hosts;
    const [older, newer] = await snapshotsOf(t, 'old', 'new');
    const wrong = difference === 'other values' ? (await snapshotsOf(t, 'old', 'other'))[1] : older;
    await Promise.all([restore(first, newer!), restore(second, newer!), restore(diverged, wrong!)]);
    const lags = difference.endsWith('lags');
    await startAll(hosts, 'etcd', (host) => (lags && host === diverged ? ONLY_IN_WAL : []));
    await etcdctl(first.url, 'put', 'unrelated', '1');
    await etcdctl(first.url, 'snapshot', 'save', first.scratch('committed'));
    await first.kill();
    // The diverged member gets a longer log than the first.
    await until('a write', () => etcdctl(diverged.url, 'put', 'unrelated', '2'), { retryOnError: true });
    await killAll([second, diverged]);
    for (const host of [first, diverged]) host.spawn('quorate');
    for (const host of [first, diverged]) await host.logged(/waiting for a majority.*its data differs/);
    assertUnfenced(...hosts);
    await second.start('quorate');
    assert.equal(await until('a read', () => valueAt(diverged), { retryOnError: true }), 'new');
  });
}

test('members with different revisions and compactions count as equal', async (t) => {
  const hosts = await threeHosts(t);
  const [behind, current, absent] = hosts;
  await runEtcd(hosts);
  for (const command of ['put gone 1', 'put key 4', 'del gone', 'put key 6'])
    await etcdctl(behind.url, ...command.split(' '));
  await etcdctl(behind.url, 'snapshot', 'save', behind.scratch('committed'));
  await behind.stop();
  await until('a write', () => etcdctl(current.url, 'put', 'key', 'last'), { retryOnError: true });
  await etcdctl(current.url, 'compact', '--physical', '5');
  await killAll([current, absent]);
  await startAll([behind, current], 'quorate');
  assert.equal(await valueAt(behind), 'last');
  assert.doesNotMatch(await behind.log(), /etcd_data_(?:differs|not_compared)/);
});

test('a WAL from before a restore is not replayed over the restored database', async (t) => {
  const [host] = await Host.create(t);
  const walFlag = [`--wal-dir=${host.scratch('wal')}`];
  await runEtcd([host], () => walFlag);
  await host.kill();
  await restore(host, (await snapshotsOf(t, 'restored'))[0]!);
  assert.match(
    await host.refusal(walFlag),
    /does not belong to .* restored from a backup.* put \S+member\/wal in its place/,
  );
  assertUnfenced(host);
  await rm(host.scratch('wal'), { recursive: true });
  await rename(host.path('member/wal'), host.scratch('wal'));
  await host.start('quorate', walFlag);
  assert.equal(await valueAt(host), 'restored');
});

test("another cluster's WAL is refused", async (t) => {
  const hosts = [...(await Host.create(t)), ...(await Host.create(t))] as [Host, Host];
  for (const host of hosts) await runEtcd([host]);
  await killAll(hosts);
  assert.match(await hosts[0].refusal([`--wal-dir=${hosts[1].path('member/wal')}`]), /no member in common/);
});

test('a learner that never caught up joins, and cannot be forced', async (t) => {
  const [voter] = await Host.create(t);
  const [learner] = await Host.create(t);
  await runEtcd([voter]);
  await new GatewayClient().call(voter, 'cluster/member/add', { peerURLs: [peerUrlOf(learner)], isLearner: true });
  const flags = [
    '--name=learner',
    `--initial-cluster=m1=${peerUrlOf(voter)},learner=${peerUrlOf(learner)}`,
    '--initial-cluster-state=existing',
  ];
  // A stand-in for the voter lets the learner create its files, but sends it no entries.
  const listed = await fetch(`${peerUrlOf(voter)}/members`);
  const bodies: Record<string, string> = {
    '/members': await listed.text(),
    '/version': await (await fetch(`${peerUrlOf(voter)}/version`)).text(),
  };
  await voter.kill();
  const standIn = createServer(({ url }, response) => {
    const headers = { 'X-Etcd-Cluster-ID': listed.headers.get('X-Etcd-Cluster-ID')! };
    response.writeHead(url! in bodies ? 200 : 404, headers).end(bodies[url!]);
  }).listen(voter.spec.peerPort, '127.0.0.1');
  learner.spawn('etcd', flags);
  await learner.logged(/serving peer traffic/).finally(() => standIn.close());
  await learner.kill();
  assert.match(await learner.refusal([...flags, ...FORCE]), /never caught up/);
  await voter.start('quorate');
  await learner.start('quorate', flags);
  assert.equal((await etcdctl(learner.url, 'get', 'key', '--consistency=s', '--print-value-only')).trim(), 'value');
});

test('members whose first peer URL is unreachable use the second', async (t) => {
  const hosts = await threeHosts(t);
  const urlsOf = (host: Host): string[] => [`http://127.0.0.10:${host.spec.peerPort}`, peerUrlOf(host)];
  const list = hosts.flatMap((host) => urlsOf(host).map((url) => `${host.spec.name}=${url}`));
  const flags = (host: Host): string[] => [
    `--initial-advertise-peer-urls=${urlsOf(host)}`,
    `--initial-cluster=${list}`,
  ];
  await runEtcd(hosts, flags);
  await killAll(hosts);
  await startAll(hosts.slice(1), 'quorate', flags);
  await hosts[0].start('quorate', flags(hosts[0]));
  for (const host of hosts) assert.equal(await valueAt(host), 'value');
});

test('a member that has moved without "member update" counts toward the majority', async (t) => {
  const hosts = await threeHosts(t);
  const [moved, other] = hosts;
  await runEtcd(hosts);
  await moved.kill();
  await until('a write', () => etcdctl(other.url, 'put', 'key', 'last'), { retryOnError: true });
  await killAll(hosts.slice(1));
  const url = `http://127.0.0.1:${await freePorts(1)}`;
  const flags = [`--listen-peer-urls=${url}`, `--initial-advertise-peer-urls=${url}`];
  await startAll([moved, other], 'quorate', (host) => (host === moved ? flags : []));
  assert.equal(await valueAt(moved), 'last');
});

for (const order of ['together with one of', 'after'] as const) {
  test(`a member that missed the replacement of its peers joins if it starts ${order} the new members`, async (t) => {
    const [stale, ...rest] = (await Host.create(t, 5)) as [Host, Host, Host, Host, Host];
    const [old, added] = [rest.slice(0, 2), rest.slice(2)];
    let members = [stale, ...old];
    const flags = (state: string) => () => [
      `--initial-cluster=${members.map((host) => `${host.spec.name}=${peerUrlOf(host)}`)}`,
      `--initial-cluster-state=${state}`,
      '--strict-reconfig-check=false',
    ];
    // etcd drops a membership change without a response if the leader has just changed.
    const change = async ({ url }: Host, ...args: string[]): Promise<string> => {
      await until('a leader', () => etcdctl(url, 'put', 'key', 'value'), { retryOnError: true });
      return etcdctl(url, 'member', ...args);
    };
    await runEtcd(members, flags('new'));
    await stale.stop();
    for (const [n, host] of added.entries()) {
      await change(old[1]!, 'add', host.spec.name, `--peer-urls=${peerUrlOf(host)}`);
      members = [...members, host];
      await host.start('etcd', flags('existing')());
      await change(
        host,
        'remove',
        new RegExp(`^(\\w+), started, ${old[n]!.spec.name},`, 'm').exec(await change(host, 'list'))![1]!,
      );
      members = members.filter((member) => member !== old[n]);
      await old[n]!.kill();
    }
    await until('a write', () => etcdctl(added[0]!.url, 'put', 'key', 'last'), { retryOnError: true });
    await killAll(added);
    if (order === 'after') await startAll(added, 'quorate', flags('existing'));
    await startAll(order === 'after' ? [stale] : [stale, added[0]!], 'quorate', flags('existing'));
    assert.equal(await valueAt(stale), 'last');
  });
}

test('a restored member on which etcd never ran counts toward the majority, or joins later', async (t) => {
  const [snapshot] = await snapshotsOf(t, 'restored');
  for (const isLate of [false, true]) {
    const hosts = await threeHosts(t);
    const [first, second, unused] = hosts;
    for (const host of hosts) await restore(host, snapshot!);
    await runEtcd([first, second]);
    await killAll([first, second]);
    if (isLate) await startAll([first, second], 'quorate');
    await startAll(isLate ? [unused] : [first, unused], 'quorate');
    assert.equal(await valueAt(unused), 'value');
    await killAll(hosts);
  }
});
