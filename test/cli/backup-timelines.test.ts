/** `quorate backup` across a rollback of all data directories. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { cp, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { ArchivedLog } from '../../backup/catalog/archived-log.ts';
import { Catalog } from '../../backup/catalog/catalog.ts';
import { DirectoryDestination } from '../../backup/destination/directory.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { run, start } from './testing/program.ts';

test('a rollback starts a timeline, and each timeline restores only its own writes', async (t) => {
  const cluster = await LocalCluster.form(1);
  t.after(() => cluster.remove());
  const member = await cluster.leader();
  const client = cluster.client();
  const backups = join(cluster.directory, 'backups');
  const saved = join(cluster.directory, 'saved');
  const to = ['--to', backups, '--endpoints', client.endpoints.join()];
  const backup = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await run(['backup', ...args]);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const copyWhileStopped = async (source: string, target: string): Promise<void> => {
    await cluster.kill(member);
    await rm(target, { recursive: true, force: true });
    await cp(source, target, { recursive: true });
    cluster.restart(member);
    await cluster.leader();
  };
  const writeAndArchive = async (timeline: number, keys: readonly string[]): Promise<void> => {
    for (const key of keys) await client.put(key, '');
    const { cluster_id, applied } = await cluster.reportedStatusOf(member);
    const log = new ArchivedLog(new Catalog(new DirectoryDestination(backups), cluster_id!, [], timeline));
    await until('the writes to be archived', async () => (await log.last()) >= applied! || null);
  };
  const restoredKeys = async (...args: string[]): Promise<string[]> => {
    const out = join(cluster.directory, randomUUID());
    await backup('restore', '--from', backups, '--out', out, ...args);
    return [...new Set((await readFile(out, 'latin1')).match(/(?:lost|kept)\/\d/g))].sort();
  };

  await copyWhileStopped(member.directory, saved);
  await using archiver = start(['backup', 'follow', ...to]);
  await archiver.printed('is complete');
  const lost = ['lost/1', 'lost/2'];
  await writeAndArchive(1, lost);
  await copyWhileStopped(saved, member.directory);
  await archiver.printed('switching to timeline 2');
  await until(
    'the base backup',
    async () => /1 \(abandoned\)\n.* 2 \(live\)/.test(await backup('list', '--from', backups)) || null,
  );
  const kept = ['kept/1', 'kept/2', 'kept/3', 'kept/4'];
  await writeAndArchive(2, kept);
  assert.deepEqual(await restoredKeys(), kept);
  assert.deepEqual(await restoredKeys('--timeline=1'), lost);
  await backup('run', '--keep=2', ...to);
  assert.doesNotMatch(await backup('list', '--from', backups), /abandoned/);
});
