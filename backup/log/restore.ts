/** Restores any state that the archive leads to: plays the log into the backup before it. */
import { join } from 'node:path';
import { EngineSnapshotSource } from '../../node/storage/snapshot-source.ts';
import type { Engine } from '../../node/store/engine.ts';
import { raisedRevision } from '../../node/store/initial-state.ts';
import { readMeta } from '../../node/store/rows/meta.ts';
import { newestNotedTime } from '../../node/store/rows/revision-times.ts';
import type { Catalog } from '../catalog/catalog.ts';
import { newestUpTo, takenBefore } from '../catalog/choose.ts';
import type { BackupRecord } from '../catalog/record.ts';
import { BackupError } from '../error.ts';
import { readBackup } from '../snapshots/read-snapshot.ts';
import { restoreSnapshotFile, writeSnapshotFile } from '../snapshots/restore.ts';
import { withStore } from '../snapshots/scratch-store.ts';
import { ArchivedLog } from './archived-log.ts';
import { findPlaces } from './places-of-time.ts';
import { committedEntriesAfter, replay } from './replay.ts';

export type RestoreOptions = {
  readonly catalog: Catalog;
  /** All that there are. */
  readonly records: readonly BackupRecord[];
  /** A time, or the last revision to restore: infinite for all that there is. */
  readonly to: number | Date;
  /** An empty folder of this machine, with room for the whole store. */
  readonly scratchDirectory: string;
  /** Does not exist. It is no good unless the restore succeeds. */
  readonly file: string;
};

export type Restored = Reached & {
  /** The backup that the log was played into. */
  readonly record: BackupRecord;
  /** When the last of it was written, by the clock of the leader; null where that is not known. */
  readonly writtenAt: Date | null;
};

type Reached = {
  /** The last revision whose keys there are. */
  readonly revision: number;
  /** False where the archive ends before what was asked for, or has a gap there. */
  readonly isTarget: boolean;
};

/**
 * Writes the state at a time or a revision as a snapshot file, or the last one before it that the archive leads to.
 *
 * @throws BackupError, NewerFormat
 */
export async function restore({ catalog, records, to, scratchDirectory, file }: RestoreOptions): Promise<Restored> {
  const newest = newestUpTo(records);
  const archive = new ArchivedLog(catalog);
  const last = await archive.last();
  const isOfTime = to instanceof Date;
  if (!isOfTime && to >= newest.revision && last <= newest.index) {
    await restoreSnapshotFile(catalog, newest, file);
    const { revision } = newest;
    const isTarget = to === revision || to === Number.POSITIVE_INFINITY;
    return { record: newest, revision, isTarget, writtenAt: null };
  }
  for (const record of isOfTime ? takenBefore(records, to) : [newestUpTo(records, to)]) {
    const chunks = readBackup(catalog, record);
    const restored = await withStore(join(scratchDirectory, record.id), chunks, async (engine) => {
      const reached = isOfTime
        ? await replayToTime(engine, archive, to, records)
        : await replayToRevision(engine, archive, to);
      if (reached === null) return null;
      if (isOfTime || Number.isFinite(to)) {
        // Clients have seen later revisions, which must not be given again. An entry makes at most one.
        await engine.write(await raisedRevision(engine, newest.revision + Math.max(0, last - newest.index)));
      }
      await writeSnapshot(engine, file, record.size_bytes);
      const writtenMs = await newestWallMs(engine);
      return { record, ...reached, writtenAt: writtenMs === null ? null : new Date(writtenMs) };
    });
    if (restored !== null) return restored;
  }
  throw new BackupError(`no backup was taken before that time: the oldest was taken at ${records[0]!.taken_at}`);
}

async function replayToRevision(engine: Engine, archive: ArchivedLog, to: number): Promise<Reached> {
  const { applied } = await readMeta(engine);
  const revision = await replay(engine, archive, { revision: to });
  if (Number.isFinite(to)) return { revision, isTarget: revision === to };
  return { revision, isTarget: !(await archive.hasGapAfter(applied.index)) };
}

/**
 * Null where the backup holds later entries: whoever took it went by another clock than the leaders, who date them.
 *
 * @throws BackupError where the leaders' clock showed the time more than once
 */
async function replayToTime(
  engine: Engine,
  archive: ArchivedLog,
  to: Date,
  records: readonly BackupRecord[],
): Promise<Reached | null> {
  const wallMs = to.getTime();
  if (((await newestWallMs(engine)) ?? 0) >= wallMs) return null;
  const { applied } = await readMeta(engine);
  const next = records.find(({ taken_at }) => Date.parse(taken_at) >= wallMs)?.index ?? Number.POSITIVE_INFINITY;
  const entries = committedEntriesAfter(applied.index, archive);
  const { places, isReached } = await findPlaces(entries, wallMs, await newestNotedTime(engine), next);
  const revisions: number[] = [];
  for (const place of places) revisions.push(await replay(engine, archive, { place }));
  const [first, last] = [revisions[0]!, revisions.at(-1)!];
  if (first !== last) {
    const why = "that time is ambiguous because the cluster's clock was set back";
    throw new BackupError(
      `${why}; it occurred first at revision ${first} and last at ${last}: specify a revision instead`,
    );
  }
  // Where nothing was written until the next backup, there is no later entry, either.
  return { revision: first, isTarget: isReached || (await archive.lastAfter(applied.index)) >= next };
}

/** What the leader's clock showed when the newest entry was written; null where no time was noted before. */
async function newestWallMs(engine: Engine): Promise<number | null> {
  const noted = await newestNotedTime(engine);
  return noted === null ? null : noted.wallMs + (await readMeta(engine)).applied.timeMs - noted.timeMs;
}

async function writeSnapshot(engine: Engine, file: string, sizeBytes: number): Promise<void> {
  const { applied, cluster } = await readMeta(engine);
  const { index, term, revision } = applied;
  const header = { ...cluster, index, term, revision };
  const source = new EngineSnapshotSource('restored', header, engine.snapshot());
  try {
    await writeSnapshotFile(source.chunks(0), file, sizeBytes);
  } finally {
    await source.close();
  }
}
