/** `quorate etcd` on the data directory of a killed etcd must serve what etcd served. */
import assert from 'node:assert/strict';
import { copyFile, readdir, rename } from 'node:fs/promises';
import { test } from 'node:test';
import { readBackend } from '../../node/migration/etcd-directory/backend.ts';
import { scanWal } from '../../node/migration/etcd-directory/wal.ts';
import { listSegments } from '../../node/migration/etcd-directory/wal-records.ts';
import { seed } from '../seed.ts';
import { Side } from './differential/side.ts';
import { etcdctl } from './etcdctl.ts';
import { contentsOf } from './import/contents.ts';
import { Host, hashFiles, ONLY_IN_WAL } from './import/host.ts';
import { ENABLE_AUTH, PASSWORDS, randomSteps, runSteps, SETUP, withoutReads } from './import/workload.ts';

const FLAGS = [...ONLY_IN_WAL, '--bcrypt-cost=4'];
const DATABASE = 'member/snap/db';

async function assertReplayed(host: Host, atLeast: number): Promise<void> {
  const count = Number(/"wal_entries":(\d+)/.exec(await host.log())?.[1]);
  assert.ok(count >= atLeast, `only ${count} entries were replayed`);
}

test(`writes that are only in the WAL are imported as a restarted etcd applies them (seed ${seed})`, async (t) => {
  const [host] = await Host.create(t);
  await host.start('etcd', FLAGS);
  await runSteps(host.url, [...SETUP, ...(await randomSteps(seed, 200, true)), ENABLE_AUTH].map(withoutReads));
  const errors = await runSteps(host.url, (await randomSteps(seed + 1, 500, false)).map(withoutReads));
  assert.ok(errors.has('permission denied'));
  await host.kill();
  const before = await hashFiles(host.path('member/snap'), host.path('member/wal'));

  await host.start('quorate', FLAGS);
  const imported = await contentsOf(host.url, PASSWORDS);
  await host.stop();
  await assertReplayed(host, 200);
  await host.unfence();
  assert.deepEqual(await hashFiles(host.path('member/snap'), host.path('member/wal')), before);

  await host.start('etcd', FLAGS);
  assert.deepEqual(imported, await contentsOf(host.url, PASSWORDS));
});

test(`every kind of entry has the effect that it had in etcd (seed ${seed})`, async (t) => {
  const [host] = await Host.create(t);
  await host.start('etcd', FLAGS);
  // Compactions, revocations and auth requests commit the database. Starting from this early copy replays them too.
  await copyFile(host.path(DATABASE), host.scratch('db'));
  const added = await etcdctl(host.url, 'member', 'add', 'other', '--learner', `--peer-urls=${host.url}`);
  await etcdctl(host.url, 'member', 'remove', /Member +(\w+) added/.exec(added)![1]!);
  await etcdctl(host.url, 'put', 'first', '1');
  const errors = await runSteps(host.url, [...SETUP, ...(await randomSteps(seed + 2, 1500, true)), ENABLE_AUTH]);
  for (const error of ['permission denied', 'mvcc: database space exceeded', 'requested lease not found']) {
    assert.ok(errors.has(error), error);
  }
  const served = await contentsOf(host.url, PASSWORDS);
  await host.kill();
  await rename(host.scratch('db'), host.path(DATABASE));

  await host.start('quorate', FLAGS);
  assert.deepEqual(await contentsOf(host.url, PASSWORDS), served);
  await assertReplayed(host, 800);
});

test('a WAL of several segments in --wal-dir is replayed, with large transactions and deletes', async (t) => {
  const [host] = await Host.create(t);
  const flags = [...FLAGS, `--wal-dir=${host.scratch('wal')}`, '--max-txn-ops=10000'];
  await host.start('etcd', flags);
  const side = await Side.connect(host.url);
  const success = Array.from({ length: 6000 }, (_, n) => ({ request_put: { key: Buffer.from(`many/${n}`) } }));
  await side.raw('KV/Txn', 'TxnRequest', { success });
  // A failed comparison fills the WAL without filling the store.
  const compare = [{ key: Buffer.from('absent'), target: 3, value: Buffer.alloc(1_000_000, 1) }];
  for (let n = 0; n < 70; n += 1) {
    await side.raw('KV/Txn', 'TxnRequest', { compare, failure: [{ request_put: { key: Buffer.from(`few/${n}`) } }] });
  }
  side.close();
  await etcdctl(host.url, 'del', '--prefix', 'many/');
  await etcdctl(host.url, 'put', 'many/7', 'again');
  await host.kill();
  assert.equal((await listSegments(host.scratch('wal'))).length, 2);

  assert.match(await host.refusal(FLAGS), /holds no write-ahead log.*--wal-dir/);
  await host.start('quorate', flags);
  const imported = await contentsOf(host.url);
  await host.stop();
  await assertReplayed(host, 70);
  await host.unfence();
  await host.start('etcd', flags);
  assert.deepEqual(imported, await contentsOf(host.url));
});

test('a received snapshot that is newer than the database is imported instead of it', async (t) => {
  const [host] = await Host.create(t);
  await host.start('etcd', [...FLAGS, '--snapshot-count=10']);
  await copyFile(host.path(DATABASE), host.scratch('db'));
  for (let n = 0; n < 15; n += 1) await etcdctl(host.url, 'put', `key${n}`, 'value');
  const served = await contentsOf(host.url);
  await host.kill();
  const snapshotIndex = (await scanWal(await listSegments(host.path('member/wal')), 0)).snapshot!.index;
  assert.ok(snapshotIndex > (await readBackend(host.scratch('db'))).consistentIndex);
  await rename(host.path(DATABASE), host.scratch('newer'));
  await rename(host.scratch('db'), host.path(DATABASE));

  assert.match(await host.refusal(), /before the snapshot at index \d+, and .*\.snap\.db does not exist/);
  await rename(host.scratch('newer'), host.path(`member/snap/${snapshotIndex.toString(16).padStart(16, '0')}.snap.db`));
  const names = await readdir(host.path('member/snap'));
  await host.start('quorate');
  assert.deepEqual(await contentsOf(host.url), served);
  await host.unfence();
  assert.deepEqual(await readdir(host.path('member/snap')), names);
});
