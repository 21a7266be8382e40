/** Tests that a cluster can be restored to every revision that its log archive covers. */
import assert from 'node:assert/strict';
import { createReadStream } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { ArchivedLog } from '../../backup/catalog/archived-log.ts';
import { Catalog } from '../../backup/catalog/catalog.ts';
import type { BackupRecord } from '../../backup/catalog/record.ts';
import { DirectoryDestination } from '../../backup/destination/directory.ts';
import { archiveLog } from '../../backup/log/archiver.ts';
import { restore } from '../../backup/log/restore.ts';
import { readBack } from '../../backup/snapshots/read-back.ts';
import type { StoredSnapshot } from '../../backup/snapshots/read-snapshot.ts';
import { takeBackup } from '../../backup/snapshots/take.ts';
import { type VerifiedChunk, verifiedChunks } from '../../node/data-directory/snapshot-format/verified-chunks.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';

test('a backup and the archive restore each later revision with the keys that members had then', async (t) => {
  const cluster = await LocalCluster.form(3, ['--auto-compaction-retention=0']);
  t.after(() => cluster.remove());
  const followed = await cluster.leader();
  const client = cluster.client([followed, ...cluster.members.filter((member) => member !== followed)]);
  const destination = new DirectoryDestination(join(cluster.directory, 'archive'));
  const newDirectory = async (name: string): Promise<string> => {
    const directory = join(cluster.directory, name);
    await mkdir(directory);
    return directory;
  };
  let backups = 0;
  const take = async (): Promise<BackupRecord> => {
    const scratchDirectory = await newDirectory(`backup-${++backups}`);
    return takeBackup({ client, destination, keys: [], scratchDirectory, onStep: () => {} });
  };
  const ending = new AbortController();
  t.after(() => ending.abort());
  const follow = (): Promise<void> =>
    archiveLog({
      client,
      destination,
      readKeys: async () => [],
      takeBackup: take,
      onMessage: () => {},
      signal: ending.signal,
    });
  const record = await take();
  const followers = [follow(), follow()];

  const writes: { sentMs: number; revision: number; acknowledgedMs: number }[] = [];
  for (let at = 0; at < 300; at++) {
    const sentMs = Date.now();
    const { revision } = await client.put(`key/${at % 40}`, `value ${at}`);
    writes.push({ sentMs, revision, acknowledgedMs: Date.now() });
    if (at % 7 === 0) await client.delete(`key/${(at * 3) % 40}`);
    if (at === 150) await cluster.kill(followed);
  }
  const { revision } = await client.put('last', 'one');
  const { cluster_id, applied } = await cluster.reportedStatusOf(await cluster.leader());
  const catalog = new Catalog(destination, cluster_id!);
  const archive = new ArchivedLog(catalog);
  await until('all to be archived', async () => ((await archive.lastAfter(record.index)) >= applied! ? true : null));
  ending.abort();
  await Promise.all(followers);

  /** Restores a state, checks it against the members' state, and resolves with its revision. */
  const restoreTo = async (to: number | Date): Promise<number> => {
    const directory = await newDirectory(`restore-${Number(to)}`);
    const file = join(directory, 'restored.snapshot');
    const restored = await restore({
      catalog,
      records: [record],
      unreadable: [],
      to,
      scratchDirectory: directory,
      file,
    });
    const { keysHash, snapshot } = await readBack(chunksOf(file), join(directory, 'read'));
    assert.equal(keysHash, await client.keysHash(restored.revision), `revision ${restored.revision}`);
    assert.ok(snapshot.header.revision >= revision, 'no revision that the cluster has reached is given again');
    return restored.revision;
  };
  for (const to of [record.revision, record.revision + 1, record.revision + 170, revision, Number.POSITIVE_INFINITY]) {
    assert.equal(await restoreTo(to), Math.min(to, revision));
  }
  // One of these times falls in a period without a leader.
  for (const at of [0, 10, 151, 200, 299]) {
    const timeMs = writes[at]!.sentMs;
    const restored = await restoreTo(new Date(timeMs));
    for (const write of writes) {
      if (write.acknowledgedMs < timeMs) assert.ok(write.revision <= restored, 'what was acknowledged before is there');
      if (write.sentMs > timeMs) assert.ok(write.revision > restored, 'nothing is there that was sent after');
    }
  }
  assert.equal(backups, 1);
});

async function* chunksOf(file: string): AsyncGenerator<VerifiedChunk, StoredSnapshot, undefined> {
  return { snapshot: yield* verifiedChunks(createReadStream(file)), storedBytes: 0, storedSha256: '' };
}
