/** Real etcd clusters become Quorate clusters when only their program changes. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, rename, rm } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { systemDisk } from '../../node/data-directory/system-disk.ts';
import { isFenced } from '../../node/migration/etcd-directory/fence.ts';
import { planImport } from '../../node/migration/etcd-directory/plan.ts';
import { findEtcdFiles, openEtcdData } from '../../node/migration/etcd-directory/source.ts';
import type { ImportOptions } from '../../node/migration/import/options.ts';
import { importEtcdData } from '../../node/migration/import-etcd.ts';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { until } from '../harness/until.ts';
import { etcdctl } from './etcdctl.ts';
import { GatewayClient } from './import/gateway-client.ts';
import { Host, hashFiles, ONLY_IN_WAL, type Program } from './import/host.ts';
import { importOptions } from './import/import-options.ts';

async function threeHosts(t: TestContext, security: 'Plain' | 'Tls' = 'Plain'): Promise<[Host, Host, Host]> {
  const tls = security === 'Tls' ? makeTlsPaths(t) : null;
  if (tls !== null) await issue(await makeCa('etcd'), tls, ['127.0.0.1', 'localhost']);
  return (await Host.create(t, 3, tls)) as [Host, Host, Host];
}

async function startAll(
  hosts: readonly Host[],
  program: Program,
  flags = (_: Host): readonly string[] => [],
): Promise<void> {
  await Promise.all(hosts.map((host) => host.start(program, flags(host))));
}

const killAll = (hosts: readonly Host[]): Promise<unknown> => Promise.all(hosts.map((host) => host.kill()));

async function importInProcess(host: Host, signal: AbortSignal, options: Partial<ImportOptions> = {}): Promise<void> {
  await mkdir(host.path('member/quorate'), { recursive: true });
  await importEtcdData({ ...importOptions(host, host.path('member/quorate')), signal, ...options });
}

test('a cluster with TLS, users and --wal-dir migrates after a kill under load, and rolls back', async (t) => {
  const hosts = await threeHosts(t, 'Tls');
  const [behind, current, late] = hosts;
  const walFlag = (host: Host): string => `--wal-dir=${host.scratch('wal')}`;
  const flags = (host: Host): string[] => [walFlag(host), '--bcrypt-cost=4', '--snapshot-count=40'];
  const client = new GatewayClient();
  await startAll(hosts, 'etcd', flags);
  await client.enableAuth(current);
  const members = await client.members(current);
  const before = (await client.call(current, 'maintenance/status', {})).header;
  await client.killUnderLoad([behind], [current, late]);

  for (const host of hosts) host.hasInitialFlags = false;
  await startAll([behind, current], 'quorate', flags);
  await client.assertNothingLost(behind, current);
  await client.write(behind);
  assert.deepEqual(await client.members(behind), members);
  const after = (await client.call(current, 'maintenance/status', {})).header;
  assert.equal(after.cluster_id, before.cluster_id);
  assert.ok(Number(after.raft_term) > Number(before.raft_term));
  await assert.rejects(new GatewayClient().write(behind), /user name is empty/);

  await late.start('quorate', flags(late));
  await client.assertNothingLost(late);
  assert.deepEqual(await client.members(late), members);
  assert.ok(hosts.every(({ spec }) => isFenced(spec.directory)));
  for (const host of hosts) assert.doesNotMatch(await host.log(), /address_differs/);

  const snapshot = late.scratch('snapshot');
  await etcdctl(late.url, `--cacert=${late.spec.tls!.caPath}`, '--user=root:secret', 'snapshot', 'save', snapshot);
  await killAll(hosts);
  for (const host of hosts) {
    host.hasInitialFlags = true;
    for (const directory of [host.spec.directory, host.scratch('wal')]) await rm(directory, { recursive: true });
    await promisify(execFile)('etcdutl', ['snapshot', 'restore', snapshot, ...host.restoreFlags, walFlag(host)]);
  }
  await startAll(hosts, 'etcd', flags);
  await client.assertNothingLost(...hosts);
});

test('a member that is changed alone waits, passes liveness probes, and can be changed back', async (t) => {
  const hosts = await threeHosts(t);
  const [first, second, third] = hosts;
  const client = new GatewayClient();
  await startAll(hosts, 'etcd');
  await client.write(first);
  await first.stop();
  const etcdFiles = (): Promise<unknown> => hashFiles(first.path('member/snap'), first.path('member/wal'));
  const before = await etcdFiles();
  first.spawn('quorate');
  await first.logged(/waiting for a majority.*still runs etcd.*can still run etcd/);
  const probes = { '/livez': 200, '/health?exclude=NOSPACE&serializable=true': 200, '/readyz': 503, '/health': 503 };
  for (const [path, status] of Object.entries(probes))
    assert.equal((await fetch(first.url + path)).status, status, path);
  await first.logged(/liveness or startup probe, change it to \/livez/);
  await client.write(second);
  await first.stop();
  assert.deepEqual(await etcdFiles(), before);
  await first.start('etcd');
  await client.assertNothingLost(first);

  await t.test('a majority migrates although one etcd still runs', async () => {
    await client.killUnderLoad([first], [second]);
    await startAll([first, second], 'quorate');
    await client.assertNothingLost(first, second);
    await first.logged(/etcd_still_running/);
  });

  await t.test('removing the fences returns to the data from before the import', async () => {
    await killAll([first, second]);
    for (const host of [first, second]) await host.unfence();
    await startAll([first, second], 'etcd');
    await client.assertNothingLost(first, second, third);
  });
});

test('data that cannot be converted is refused before any member is fenced', async (t) => {
  const hosts = await threeHosts(t);
  const [first, second] = hosts;
  await startAll([first, second], 'etcd', () => ONLY_IN_WAL);
  await new GatewayClient().call(first, 'lease/grant', { ID: -1, TTL: 600 });
  await killAll([first, second]);
  const stop = new AbortController();
  const imports = [first, second].map((host) => importInProcess(host, stop.signal));
  await assert.rejects(
    Promise.race(imports).finally(() => stop.abort()),
    /negative lease ID/,
  );
  await Promise.allSettled(imports);
  assert.ok(!hosts.some((host) => existsSync(host.path('member/snap/FENCED.txt'))));
});

test('no member is fenced while connections work in only one direction', async (t) => {
  const [first, second, unused] = await threeHosts(t);
  await startAll([first, second], 'etcd');
  await killAll([first, second]);
  const stop = new AbortController();
  const messages: string[] = [];
  const log: ImportOptions['log'] = (_level, _event, fields) => void messages.push(JSON.stringify(fields));
  const peers = [{ name: 'wrong', address: `127.0.0.1:${unused.spec.peerPort}` }];
  const imports = Promise.allSettled([
    importInProcess(first, stop.signal, { log }),
    importInProcess(second, stop.signal, { peers }),
  ]);
  const isExplained = (): boolean =>
    /a majority of etcd's voters.*has not reached this member/.test(messages.join('\n'));
  await until(isExplained).finally(() => stop.abort());
  await imports;
  assert.ok(![first, second].some(({ spec }) => isFenced(spec.directory)));
});

test('members call each other with TLS despite an outdated list, and fence etcd only with trusted certificates', async (t) => {
  const [first, second, absent] = await threeHosts(t, 'Tls');
  await startAll([first, second], 'etcd');
  await killAll([first, second]);
  const outdatedList = (own: Host): string => {
    const entries = [first, second, absent].map(
      ({ spec }) => `${spec.name}=${spec === own.spec ? 'https' : 'http'}://127.0.0.1:${spec.peerPort}`,
    );
    return `--initial-cluster=${entries.join(',')}`;
  };
  const foreign = makeTlsPaths(t);
  await issue(await makeCa('foreign'), foreign, ['127.0.0.1']);
  first.spawn('quorate', [outdatedList(first)]);
  second.spawn('quorate', [
    outdatedList(second),
    `--peer-cert-file=${foreign.certPath}`,
    `--peer-key-file=${foreign.keyPath}`,
  ]);
  await first.logged(/waiting for a majority.*not issued by a trusted CA/);
  assert.ok(![first, second].some(({ spec }) => isFenced(spec.directory)));

  await copyFile(first.spec.tls!.certPath, foreign.certPath);
  await copyFile(first.spec.tls!.keyPath, foreign.keyPath);
  for (const host of [first, second]) await host.logged(/etcd_import(?:ed|_joined)/);
});

test('the import resumes after all members crash at each durable step', async (t) => {
  const [empty, ...hosts] = await threeHosts(t);
  const client = new GatewayClient();
  await startAll(hosts, 'etcd', () => ONLY_IN_WAL);
  await client.killUnderLoad(hosts);
  // Each run fails after one more rename than the previous run, until the bootstrap record has been renamed.
  const original = systemDisk.rename.bind(systemDisk);
  let hasCommitted = false;
  for (let limit = 1; !hasCommitted; limit++) {
    const crash = new AbortController();
    let renames = 0;
    const { mock } = t.mock.method(systemDisk, 'rename', async (from: string, to: string) => {
      crash.signal.throwIfAborted();
      await original(from, to);
      hasCommitted ||= to.endsWith('/identity') && existsSync(to.replace(/identity$/, 'etcd-import-result'));
      if (++renames === limit || hasCommitted) crash.abort();
      // Failing inside the commit would leave RocksDB locked by this process. The next rename fails instead.
      if (!hasCommitted) crash.signal.throwIfAborted();
    });
    const signal = AbortSignal.any([crash.signal, t.signal]);
    await Promise.all(hosts.map((host) => assert.rejects(importInProcess(host, signal), { name: 'AbortError' })));
    mock.restore();
  }
  // The voter must stay fenced while the member that may have committed is down.
  const importer = hosts.find((host) => existsSync(host.path('member/quorate/etcd-import-result')))!;
  const voter = hosts.find((host) => host !== importer)!;
  await Promise.all([
    voter.start('quorate'),
    voter.logged(/start it again.*etcd is fenced/).then(() => importer.start('quorate')),
  ]);
  await client.assertNothingLost(...hosts);

  await t.test('a member without data takes its place later', async () => {
    await empty.start('quorate', ['--initial-cluster-state=existing']);
    await client.assertNothingLost(empty);
  });
});

test('quorate node imports from a subdirectory, with other names, addresses and certificates', async (t) => {
  const old = await threeHosts(t);
  const client = new GatewayClient();
  await startAll(old, 'etcd', () => ONLY_IN_WAL);
  const ids = (await client.members(old[0])).map(({ ID }) => ID);
  await client.killUnderLoad(old);
  const hosts = await threeHosts(t, 'Tls');
  for (const [n, host] of hosts.entries()) {
    await mkdir(host.spec.directory);
    await rename(old.at(n - 1)!.spec.directory, host.path('data'));
  }
  const peers = hosts.map(({ spec }) => `${spec.name}=127.0.0.1:${spec.peerPort}`).join(',');
  const flags = (host: Host): string[] => [`--import-etcd=${host.path('data')}`, `--import-etcd-peers=${peers}`];
  await startAll(hosts.slice(1), 'quorate node', flags);
  await startAll(hosts.slice(0, 1), 'quorate node', flags);
  await client.assertNothingLost(...hosts);
  assert.deepEqual(
    (await client.members(hosts[0])).map(({ ID }) => ID),
    ids,
  );
  assert.ok(hosts.every((host) => isFenced(host.path('data'))));
});

test('a sole voter keeps its learner and its registered peer URL', async (t) => {
  const [host] = await Host.create(t);
  const [learner] = await Host.create(t);
  const client = new GatewayClient();
  await host.start('etcd', ['--snapshot-count=5']);
  await client.call(host, 'cluster/member/add', {
    peerURLs: [`http://127.0.0.1:${learner.spec.peerPort}`],
    isLearner: true,
  });
  const members = await client.members(host);
  await client.killUnderLoad([host]);
  const { backend, wal } = await openEtcdData((await findEtcdFiles(host.spec.directory, null))!);
  assert.deepEqual([wal.snapshot?.voters, wal.snapshot?.learners.length], [[wal.memberId], 1]);
  assert.deepEqual(planImport(backend, wal, false).voterSets, [[wal.memberId]]);
  host.hasInitialFlags = false;
  await host.start('quorate');
  assert.deepEqual(await client.members(host), members);
  await client.assertNothingLost(host);
});

test('a member that has begun an import does not start empty without --import-etcd', async (t) => {
  const [first, second] = await threeHosts(t);
  await startAll([first, second], 'etcd');
  await killAll([first, second]);
  first.spawn('quorate node', [`--import-etcd=${first.spec.directory}`]);
  await first.logged(/waiting for a majority/);
  await first.stop();
  first.spawn('quorate node');
  await first.logged(/holds an unfinished import from etcd/);
  await rm(first.path('imported-from-etcd'));
  first.spawn('quorate node');
  await first.logged(/holds an unfinished import.*holds an unfinished import/s);
});

test('quorate node does not import a directory on which quorate etcd has run', async (t) => {
  const [first, second] = await threeHosts(t);
  await startAll([first, second], 'etcd');
  await killAll([first, second]);
  await first.start('quorate', ['--force-new-cluster']);
  await first.stop();
  first.spawn('quorate node', [`--import-etcd=${first.spec.directory}`]);
  await first.logged(/already keeps newer data in .*member\/quorate/);
});
