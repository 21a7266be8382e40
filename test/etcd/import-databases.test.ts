// @test {"needs": ["etcd", "go", "etcd-3.4"], "releaseOnly": true}

/** The checks of etcd's database must accept every file that etcd writes, and refuse one that has lost a page write. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { digestBackend, readBackend } from '../../node/migration/etcd-directory/backend.ts';
import { LEAF } from '../../node/migration/snapshot-file/bolt-pages.ts';
import { summarizeEtcdSnapshot } from '../../node/migration/snapshot-file/etcd-summary.ts';
import { run } from '../cli/testing/program.ts';
import { etcdCommand } from '../harness/member-commands.ts';
import { etcdctl } from './etcdctl.ts';
import { GatewayClient } from './import/gateway-client.ts';
import { Host } from './import/host.ts';
import { buildProgram } from './suite/etcd-suite.ts';

const KEY_COUNT = 3000;
const keyOf = (n: number): string => btoa(`k${String(n).padStart(4, '0')}`);
const ALL = { key: btoa('k'), range_end: btoa('l') };
const client = new GatewayClient();

/** Writes every `step`th key. The values' sizes vary up to several pages. */
async function putKeys(host: Host, step: number): Promise<void> {
  const puts = Array.from({ length: KEY_COUNT / step }, (_, n) => ({
    request_put: { key: keyOf(n * step), value: btoa(String(step).repeat(n % 97 === 0 ? 9000 : (n * 37) % 900)) },
  }));
  for (let at = 0; at < puts.length; at += 100)
    await client.call(host, 'kv/txn', { success: puts.slice(at, at + 100) });
}

async function compact(host: Host): Promise<void> {
  const { header } = await client.call(host, 'kv/range', { key: keyOf(0) });
  await client.call(host, 'kv/compaction', { revision: header.revision, physical: true });
}

const steps: Record<string, (host: Host) => Promise<unknown>> = {
  puts: (host) => putKeys(host, 1),
  'leases and users': async (host) => {
    const ids = Array.from({ length: 400 }, (_, n) => 1 + ((n * 7919) % 10_007));
    await Promise.all(ids.map((ID) => client.call(host, 'lease/grant', { ID, TTL: 3600 })));
    await Promise.all(
      ids.filter((id) => id < 3000 || id % 3 === 0).map((ID) => client.call(host, 'kv/lease/revoke', { ID })),
    );
    for (const name of ['b', 'a', 'é', 'B']) await client.call(host, 'auth/user/add', { name, password: 'p' });
    await client.call(host, 'auth/user/delete', { name: 'B' });
  },
  deletes: async (host) => {
    await putKeys(host, 3);
    await client.call(host, 'kv/deleterange', { key: keyOf(0), range_end: keyOf(1200) });
  },
  'a compaction': compact,
  'puts into freed pages': (host) => putKeys(host, 2),
  'a second compaction': compact,
  'a defragmentation': (host) => client.call(host, 'maintenance/defragment', {}),
  'puts after that': (host) => putKeys(host, 5),
};

for (const [version, program] of [
  ['3.4', async () => 'etcd-3.4'],
  ['3.6', async () => 'etcd'],
  ['3.7', () => buildProgram('server')],
] as const) {
  test(`the databases and snapshots of etcd ${version} are accepted, but not after a lost page write`, async (t) => {
    const [host] = await Host.create(t);
    host.etcd = await program();
    const [database, snapshot] = [host.path('member/snap/db'), host.scratch('snapshot')];
    const keys = async () => (await client.call<{ kvs: object[] }>(host, 'kv/range', ALL)).kvs;
    const copies: Buffer[] = [];
    let expected: object[] = [];
    for (const [name, step] of Object.entries(steps)) {
      await host.start('etcd');
      await step(host);
      expected = await keys();
      await etcdctl(host.url, 'snapshot', 'save', snapshot);
      await host.stop();
      const checks = [summarizeEtcdSnapshot(snapshot), readBackend(database), digestBackend(database, t.signal)];
      await assert.doesNotReject(Promise.all(checks), `after ${name}`);
      copies.push(await readFile(database));
    }

    const intact = copies.at(-1)!;
    await writeFile(database, withLostWrite(intact, copies[0]!));
    const check = await run(['etcd', 'check', ...etcdCommand(host.spec, [host.spec]).slice(1)]);
    const refusal = /it is damaged \(invalid etcd database: .*page \d+ .*\)\. If a majority/;
    assert.equal(check.code, 1);
    assert.match(check.stdout + check.stderr, refusal);
    assert.match(await host.refusal(), refusal);

    await writeFile(database, intact);
    await host.start('quorate');
    assert.deepEqual(await keys(), expected);
  });
}

/** Gives the leaves of the last step the content of a leaf of the first step. They keep their page IDs. */
function withLostWrite(file: Buffer, earlier: Buffer): Buffer {
  const damaged = Buffer.from(file);
  const [stale] = leavesWith(earlier, '1'.repeat(100));
  for (const leaf of leavesWith(damaged, '5'.repeat(100))) stale!.copy(leaf, 8, 8);
  return damaged;
}

/** The leaves that contain the text and have no overflow pages. */
function leavesWith(file: Buffer, text: string): Buffer[] {
  const pageBytes = file.readUInt32LE(24);
  return Array.from({ length: file.length / pageBytes }, (_, n) =>
    file.subarray(n * pageBytes, (n + 1) * pageBytes),
  ).filter((page) => page.readUInt16LE(8) === LEAF && page.readUInt32LE(12) === 0 && page.includes(text));
}
