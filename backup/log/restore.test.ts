import assert from 'node:assert/strict';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { EntryKind } from '../../node/raft/types.ts';
import { encodeProposal } from '../../node/store/codec/codec.ts';
import { putReplication } from '../../node/store/layout/replication-rows.ts';
import { NO_FOLLOWER } from '../../node/store/replication/state.ts';
import { entry, put } from '../../node/store/testing/store-under-test.ts';
import type { Command } from '../../node/store/types.ts';
import { ArchivedLog } from '../catalog/archived-log.ts';
import type { BackupRecord } from '../catalog/record.ts';
import { backedUpStore } from '../snapshots/testing/backed-up-store.ts';
import { type Restored, restore } from './restore.ts';

test('skips a backup with entries after the time, whatever its own timestamp says', async (t) => {
  const { subject, catalog, scratchDirectory, take } = await backedUpStore(t);
  let restores = 0;
  const restoreTo = async (time: number): Promise<Restored> => {
    const file = join(scratchDirectory, `${++restores}.snapshot`);
    return restore({
      catalog,
      records: await catalog.records(),
      unreadable: [],
      to: new Date(time),
      scratchDirectory,
      file,
    });
  };
  const began = Date.now();
  const first = await take();
  // The leader's clock is one hour ahead of the backup client's.
  await subject.apply({ kind: 'NoteTime', timeMs: 0, wallMs: began + 3_600_000 });
  await subject.apply(put('a', 'later'));
  const second = await take();

  const between = await restoreTo(began + 1_800_000);
  assert.deepEqual([between.record.id, between.revision, between.isTarget], [first.id, first.revision, false]);
  const after = await restoreTo(began + 7_200_000);
  assert.deepEqual(
    [after.record.id, after.revision, after.writtenAt],
    [second.id, second.revision, new Date(began + 3_600_000)],
  );
  await assert.rejects(restoreTo(began - 1000), /no backup was taken before that time: the oldest was taken at /);
});

test('refuses a state in which a standby had no complete copy', async (t) => {
  const { subject, catalog, scratchDirectory, take } = await backedUpStore(t);
  await subject.store.writeBack();
  const role = { state: 'Copying', source: 'c2', synced: null } as const;
  await subject.engine.write(putReplication({ role, follower: NO_FOLLOWER }));
  const { index } = await take();
  const { term, proposal } = entry(index + 1, { kind: 'NoteTime', timeMs: 0, wallMs: 1 });
  const data = encodeProposal(proposal!);
  await new ArchivedLog(catalog).add([{ index: index + 1, term, kind: EntryKind.Normal, data }]);
  const file = join(scratchDirectory, 'restored.snapshot');
  await assert.rejects(
    restore({
      catalog,
      records: await catalog.records(),
      unreadable: [],
      to: Number.POSITIVE_INFINITY,
      scratchDirectory,
      file,
    }),
    /standby without a complete copy of its source/,
  );
});

/** A store whose writes can be archived, and whose backups can be damaged. */
async function damageableBackups(t: TestContext) {
  const { subject, catalog, scratchDirectory, take } = await backedUpStore(t);
  const pathOf = ({ id }: BackupRecord): string => join(scratchDirectory, '../backups', catalog.snapshotName(id));
  const archive = async (index: number, command: Command, origin = 1): Promise<void> => {
    const { term, proposal } = entry(index, command, { origin });
    await new ArchivedLog(catalog).add([{ index, term, kind: EntryKind.Normal, data: encodeProposal(proposal!) }]);
  };
  const applyAndArchive = async (command: Command): Promise<void> => {
    await subject.apply(command);
    await archive(subject.store.appliedIndex, command);
  };
  const corrupt = async (record: BackupRecord): Promise<void> => {
    const bytes = await readFile(pathOf(record));
    await writeFile(pathOf(record), bytes.fill(0xa5, bytes.length - 20));
  };
  const restoreTo = async (to: number | Date) => {
    const file = join(scratchDirectory, 'restored.snapshot');
    await rm(file, { force: true });
    const skipped: string[] = [];
    const onDamaged = ({ id }: BackupRecord): void => void skipped.push(id);
    const records = await catalog.records();
    const { record, revision, isTarget } = await restore({
      catalog,
      records,
      unreadable: [],
      to,
      scratchDirectory,
      file,
      onDamaged,
    });
    return { base: record.id, revision, isTarget, skipped };
  };
  return { subject, take, pathOf, archive, applyAndArchive, corrupt, restoreTo };
}

const LATEST = Number.POSITIVE_INFINITY;

test('reaches every kind of target past a corrupt and a missing snapshot', async (t) => {
  const { take, pathOf, applyAndArchive, corrupt, restoreTo } = await damageableBackups(t);
  const intact = await take();
  await applyAndArchive(put('a', '1'));
  const missing = await take();
  await applyAndArchive(put('a', '2'));
  const newest = await take();
  await rm(pathOf(missing));
  await corrupt(newest);
  const expected = { base: intact.id, revision: newest.revision, isTarget: true, skipped: [newest.id, missing.id] };
  assert.deepEqual(await restoreTo(LATEST), expected);

  const laterMs = Date.now() + 3_600_000;
  await applyAndArchive({ kind: 'NoteTime', timeMs: 0, wallMs: laterMs });
  await applyAndArchive(put('a', '3'));
  assert.deepEqual(await restoreTo(newest.revision), expected);
  assert.deepEqual(await restoreTo(new Date(laterMs - 1000)), expected);
  assert.deepEqual(await restoreTo(LATEST), { ...expected, revision: newest.revision + 1 });

  await corrupt(intact);
  await assert.rejects(restoreTo(LATEST), /no older backup is intact/);
});

test('returns no earlier state in place of a damaged backup, but names the revision that is left', async (t) => {
  const { subject, take, applyAndArchive, corrupt, restoreTo } = await damageableBackups(t);
  const left = (await take()).revision + 1;
  await applyAndArchive(put('a', 'archived'));
  await subject.apply(put('a', 'only in the damaged backup'));
  const newest = await take();
  await corrupt(newest);
  for (const to of [LATEST, newest.revision, new Date(Date.now() + 1000)])
    await assert.rejects(restoreTo(to), new RegExp(`${newest.id} is damaged.* restore revision ${left} with --to`));
  assert.equal((await restoreTo(left)).isTarget, true);
});

test('a corrupt log object fails the restore, which names the revision that is left', async (t) => {
  const { take, pathOf, applyAndArchive, corrupt, restoreTo } = await damageableBackups(t);
  const intact = await take();
  await applyAndArchive(put('a', '1'));
  await applyAndArchive(put('a', '2'));
  const log = join(pathOf(intact), '../../log');
  await writeFile(join(log, (await readdir(log)).sort().at(-1)!), '');
  const left = intact.revision + 1;
  const advice = new RegExp(`entries: .*restore revision ${left} with --to`);
  await assert.rejects(restoreTo(LATEST), advice);
  await corrupt(await take());
  await assert.rejects(restoreTo(LATEST), advice);
  assert.equal((await restoreTo(left)).isTarget, true);
});

test('a log that has the revision of a damaged backup, but not its last entry, misses the target', async (t) => {
  const { subject, take, applyAndArchive, corrupt, restoreTo } = await damageableBackups(t);
  await take();
  await applyAndArchive(put('a', '1'));
  await subject.apply({ kind: 'NoteTime', timeMs: 0, wallMs: 1 });
  const newest = await take();
  await corrupt(newest);
  await assert.rejects(restoreTo(LATEST), new RegExp(`restore revision ${newest.revision} with --to`));
  const { revision, isTarget } = await restoreTo(newest.revision);
  assert.deepEqual([revision, isTarget], [newest.revision, false]);
});

test("does not rebuild a damaged backup from a clone's log", async (t) => {
  const { subject, take, archive, corrupt, restoreTo } = await damageableBackups(t);
  const intact = await take();
  await subject.apply(put('a', 'original'));
  const newest = await take();
  await archive(newest.index, put('a', 'clone'), 2);
  await corrupt(newest);
  await assert.rejects(restoreTo(LATEST), new RegExp(`restore revision ${intact.revision} with --to`));
});

test('a missing encryption key is not taken for damage', async (t) => {
  const { take, applyAndArchive, restoreTo } = await damageableBackups(t);
  await take();
  await applyAndArchive(put('a', '1'));
  await take({ keys: [Buffer.alloc(32)] });
  await assert.rejects(restoreTo(LATEST), /set --encryption-key-file/);
});
