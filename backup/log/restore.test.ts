// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { EntryKind } from '../../node/raft/types.ts';
import { verifySnapshot } from '../../node/restore/restore-snapshot.ts';
import { encodeProposal } from '../../node/store/codec/codec.ts';
import { NO_FOLLOWER } from '../../node/store/commands/replication-state.ts';
import { readMeta } from '../../node/store/engine/index.ts';
import { putReplication } from '../../node/store/engine/layout/replication-rows.ts';
import { entry, put } from '../../node/store/testing/store-under-test.ts';
import type { Command } from '../../node/store/types.ts';
import { ArchivedLog } from '../catalog/archived-log.ts';
import type { BackupRecord } from '../catalog/record.ts';
import { backedUpStore } from '../snapshots/testing/backed-up-store.ts';
import { readTimelines } from '../timelines/timelines.ts';
import { type Restored, readRestoredState, restore } from './restore.ts';
import { type ClosestState, LATEST, TargetMissed } from './target-missed.ts';

async function closestOf(restoring: Promise<unknown>, reason = /./): Promise<ClosestState> {
  const error = await restoring.then(
    () => assert.fail('the restore succeeded'),
    (thrown: unknown) => thrown,
  );
  if (!(error instanceof TargetMissed)) throw error;
  assert.match(error.message, reason);
  return error.closest;
}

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

  const missed = (time: number): Promise<ClosestState> => closestOf(restoreTo(time));
  assert.equal((await missed(began + 1_800_000)).revision, first.revision);
  assert.partialDeepStrictEqual(await missed(began + 7_200_000), {
    revision: second.revision,
    asOf: new Date(began + 3_600_000),
  });
  assert.partialDeepStrictEqual(await missed(began - 1000), {
    revision: first.revision,
    asOf: new Date(first.taken_at),
  });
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
    const [timeline] = await readTimelines(catalog);
    const { record, revision, warning } = await restore({ ...timeline!, to, scratchDirectory, file, onDamaged });
    return { base: record.id, revision, warning, skipped };
  };
  /** Expects a missed target, and follows every way forward that the error offers. Returns the named revision. */
  const missAndRetry = async (to: number | Date, reason: RegExp) => {
    const { revision, isLatest } = await closestOf(restoreTo(to), reason);
    if (isLatest) assert.equal((await restoreTo(LATEST)).revision, revision);
    const restored = await restoreTo(revision);
    assert.equal(restored.revision, revision);
    return { revision, isLatest, warning: restored.warning };
  };
  const writtenHeader = async () => (await verifySnapshot(join(scratchDirectory, 'restored.snapshot'))).header;
  return { subject, take, pathOf, archive, applyAndArchive, corrupt, restoreTo, missAndRetry, writtenHeader };
}

test('reaches every kind of target past a corrupt and a missing snapshot', async (t) => {
  const { take, pathOf, applyAndArchive, corrupt, restoreTo } = await damageableBackups(t);
  const intact = await take();
  await applyAndArchive(put('a', '1'));
  const missing = await take();
  await applyAndArchive(put('a', '2'));
  const newest = await take();
  await rm(pathOf(missing));
  await corrupt(newest);
  const expected = { base: intact.id, revision: newest.revision, warning: null, skipped: [newest.id, missing.id] };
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

const inAnHour = (): Date => new Date(Date.now() + 3_600_000);

test('without an archived log, only the revisions of the backups and latest can be restored', async (t) => {
  const { subject, take, restoreTo, missAndRetry } = await damageableBackups(t);
  const first = await take();
  await subject.apply(put('a', '1'));
  await subject.apply(put('a', '2'));
  const second = await take();
  const atFirst = { revision: first.revision, isLatest: false, warning: null };
  assert.deepEqual(await missAndRetry(first.revision - 1, /the oldest backup is newer/), atFirst);
  for (const to of [first.revision + 1, new Date(Date.parse(second.taken_at) - 1)])
    assert.deepEqual(await missAndRetry(to, /no archived log covers it(?!.*latest)/), atFirst);
  const advice = `closest state is revision ${second.revision}, as of ${second.taken_at}.* --to ${second.revision} .* --to latest`;
  for (const to of [second.revision + 1, inAnHour()])
    assert.equal((await missAndRetry(to, new RegExp(advice))).revision, second.revision);
  assert.equal((await restoreTo(LATEST)).revision, second.revision);
});

test("a time after an idle cluster's last entry is reached once the log leads to a later backup", async (t) => {
  const { subject, take, applyAndArchive, restoreTo, missAndRetry } = await damageableBackups(t);
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() });
  await take();
  await applyAndArchive({ kind: 'NoteTime', timeMs: 0, wallMs: Date.now() });
  await applyAndArchive(put('a', '1'));
  const { revision } = subject.store;
  const time = new Date(Date.now() + 10_000);
  const reason = /the archived log end before it.* users, roles and leases may be older/;
  assert.deepEqual(await missAndRetry(time, reason), { revision, isLatest: true, warning: null });
  t.mock.timers.tick(20_000);
  await take();
  assert.equal((await restoreTo(time)).revision, revision);
});

test('a gap in the log fails a restore of the latest state', async (t) => {
  const { subject, take, applyAndArchive, missAndRetry } = await damageableBackups(t);
  const revision = (await take()).revision + 1;
  await applyAndArchive({ kind: 'NoteTime', timeMs: 0, wallMs: Date.now() });
  await applyAndArchive(put('a', '1'));
  await subject.apply(put('a', 'in the gap'));
  await applyAndArchive(put('a', '3'));
  for (const to of [LATEST, revision + 2, inAnHour()])
    assert.deepEqual(await missAndRetry(to, /has a gap/), { revision, isLatest: false, warning: null });
});

test('a snapshot with a raised revision records the revision of its data', async (t) => {
  const { take, applyAndArchive, restoreTo, writtenHeader } = await damageableBackups(t);
  const { revision } = await take();
  await applyAndArchive(put('a', 'the mistake'));
  await restoreTo(revision);
  assert.partialDeepStrictEqual(await writtenHeader(), { revision: revision + 1, dataRevision: revision });
});

test('returns no earlier state in place of a damaged backup, but names the revision that is left', async (t) => {
  const { subject, take, applyAndArchive, corrupt, missAndRetry } = await damageableBackups(t);
  const revision = (await take()).revision + 1;
  await applyAndArchive(put('a', 'archived'));
  await subject.apply(put('a', 'only in the damaged backup'));
  const newest = await take();
  await corrupt(newest);
  for (const to of [LATEST, newest.revision, inAnHour()]) {
    const retried = await missAndRetry(to, new RegExp(`${newest.id} is damaged`));
    assert.deepEqual(retried, { revision, isLatest: false, warning: null });
  }
});

test('returns no earlier state in place of a backup with a damaged record', async (t) => {
  const { subject, take, pathOf, missAndRetry } = await damageableBackups(t);
  const { revision } = await take();
  await subject.apply(put('a', '1'));
  const newest = await take();
  await writeFile(pathOf(newest).replace(/snapshot$/, 'json'), '{');
  for (const to of [LATEST, newest.revision, inAnHour()]) {
    const retried = await missAndRetry(to, new RegExp(`needs backup ${newest.id}, but .* is corrupt`));
    assert.deepEqual(retried, { revision, isLatest: false, warning: null });
  }
});

test('a corrupt log object fails the restore, which names the revision that is left', async (t) => {
  const { take, pathOf, applyAndArchive, corrupt, missAndRetry } = await damageableBackups(t);
  const intact = await take();
  await applyAndArchive(put('a', '1'));
  await applyAndArchive({ kind: 'NoteTime', timeMs: 0, wallMs: 1 });
  const log = join(pathOf(intact), '../../log');
  await writeFile(join(log, (await readdir(log)).sort().at(-1)!), '');
  const left = intact.revision + 1;
  assert.equal((await missAndRetry(LATEST, /cannot read \S+\.entries: /)).revision, left);
  await corrupt(await take());
  assert.equal((await missAndRetry(LATEST, /is damaged.* cannot read \S+\.entries: /)).revision, left);
});

test("the revision of a damaged backup restores with a warning if the log lacks the backup's last entry", async (t) => {
  const { subject, take, applyAndArchive, corrupt, missAndRetry } = await damageableBackups(t);
  await take();
  await applyAndArchive(put('a', '1'));
  await subject.apply({ kind: 'NoteTime', timeMs: 0, wallMs: 1 });
  const newest = await take();
  await corrupt(newest);
  assert.deepEqual(await missAndRetry(LATEST, /is damaged/), {
    revision: newest.revision,
    isLatest: false,
    warning: `users, roles and leases may be older than in backup ${newest.id}, which cannot be read`,
  });
});

for (const command of [put('a', 'original'), { kind: 'NoteTime', timeMs: 0, wallMs: 1 } as const]) {
  test(`does not rebuild a damaged backup after a ${command.kind} from a clone's log`, async (t) => {
    const { subject, take, archive, corrupt, missAndRetry } = await damageableBackups(t);
    t.mock.timers.enable({ apis: ['Date'], now: Date.now() });
    const intact = await take();
    await subject.apply(command);
    t.mock.timers.tick(1000);
    const newest = await take();
    await archive(newest.index, put('a', 'clone'), 2);
    await corrupt(newest);
    assert.equal((await missAndRetry(LATEST, /is damaged/)).revision, intact.revision);
  });
}

test('a missing encryption key is not taken for damage', async (t) => {
  const { take, applyAndArchive, restoreTo } = await damageableBackups(t);
  await take();
  await applyAndArchive(put('a', '1'));
  await take({ keys: [Buffer.alloc(32)] });
  await assert.rejects(restoreTo(LATEST), /set --encryption-key-file/);
});

test('a restored state can be read without a file', async (t) => {
  const { subject, catalog, scratchDirectory, take } = await backedUpStore(t);
  const { revision } = await take();
  await subject.apply(put('a', 'later'));
  const [timeline] = await readTimelines(catalog);
  const read: number[] = [];
  const restored = await readRestoredState({ ...timeline!, to: revision, scratchDirectory }, async (engine) => {
    read.push((await readMeta(engine)).applied.revision);
  });
  assert.deepEqual([restored.revision, read, await readdir(scratchDirectory)], [revision, [revision], []]);
});
