/** Point-in-time recovery: replays the archived log onto the preceding backup. */
import { join } from 'node:path';
import { EngineSnapshotSource } from '../../node/data-directory/snapshot-source.ts';
import type { Engine } from '../../node/store/engine.ts';
import { raisedRevision } from '../../node/store/initial-state.ts';
import { readMeta } from '../../node/store/layout/meta.ts';
import { newestRecordedTime } from '../../node/store/layout/revision-times.ts';
import { isIncomplete } from '../../node/store/replication/state.ts';
import type { Catalog } from '../catalog/catalog.ts';
import { newestUpTo, takenBefore } from '../catalog/choose.ts';
import { type BackupRecord, lineageOf } from '../catalog/record.ts';
import { BackupError } from '../error.ts';
import { readBackup } from '../snapshots/read-snapshot.ts';
import { restoreSnapshotFile, writeSnapshotFile } from '../snapshots/restore.ts';
import { withStore } from '../snapshots/scratch-store.ts';
import { ArchivedLog } from './archived-log.ts';
import { findPositions } from './position-at-time.ts';
import { committedEntriesAfter, replay } from './replay.ts';

export type RestoreOptions = {
  readonly catalog: Catalog;
  /** All backups of the catalog's timeline. */
  readonly records: readonly BackupRecord[];
  /** The target: a time, the last revision to restore, or infinity for the latest state. */
  readonly to: number | Date;
  /** An empty local directory with space for the whole store. */
  readonly scratchDirectory: string;
  /** The snapshot file to create. It must not exist, and its content is valid only if the restore succeeds. */
  readonly file: string;
};

export type Restored = Reached & {
  /** The base backup. */
  readonly record: BackupRecord;
  /** The time of the last restored entry by the leader's clock; null if unknown. */
  readonly writtenAt: Date | null;
};

type Reached = {
  /** The restored revision. */
  readonly revision: number;
  /** False if the archive ends or has a gap before the target. */
  readonly isTarget: boolean;
};

/**
 * Writes the state at a time or revision to a snapshot file. If the archive does not reach it, writes the closest
 * earlier state.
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
        ? await replayToTime(engine, archive, to, record, records)
        : await replayToRevision(engine, archive, to, last);
      if (reached === null) return null;
      if (isIncomplete((await readMeta(engine)).replication)) {
        throw new BackupError(
          `cannot restore revision ${reached.revision}: the cluster was a standby without a complete copy of its source. Choose another time or revision, such as ${record.revision}`,
        );
      }
      if (isOfTime || Number.isFinite(to)) {
        // Clients have seen revisions after the restored one. Bump the revision above them, so that none is reused. To
        // estimate the highest one, count one revision for each log entry after the newest backup.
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

/** @param last the highest archived index */
async function replayToRevision(engine: Engine, archive: ArchivedLog, to: number, last: number): Promise<Reached> {
  const revision = await replay(engine, archive, { revision: to });
  if (Number.isFinite(to)) return { revision, isTarget: revision === to };
  return { revision, isTarget: (await readMeta(engine)).applied.index >= last };
}

/**
 * Replays the log up to a time. Returns null if the backup is already past that time, which is possible because backups
 * and log entries are timestamped by different clocks.
 * @throws BackupError if the time occurred more than once because the leaders' clock was set back
 */
async function replayToTime(
  engine: Engine,
  archive: ArchivedLog,
  to: Date,
  base: BackupRecord,
  records: readonly BackupRecord[],
): Promise<Reached | null> {
  const wallMs = to.getTime();
  if (((await newestWallMs(engine)) ?? 0) >= wallMs) return null;
  const { applied } = await readMeta(engine);
  const next = records.find(({ taken_at }) => Date.parse(taken_at) >= wallMs)?.index ?? Number.POSITIVE_INFINITY;
  const entries = committedEntriesAfter(lineageOf(base), archive);
  const { positions, isReached } = await findPositions(entries, wallMs, await newestRecordedTime(engine), next);
  const revisions: number[] = [];
  for (const position of positions) revisions.push(await replay(engine, archive, { position }));
  const [first, last] = [revisions[0]!, revisions.at(-1)!];
  if (first !== last) {
    const why = "that time is ambiguous because the cluster's clock was set back";
    throw new BackupError(
      `${why}; it occurred first at revision ${first} and last at ${last}: specify a revision instead`,
    );
  }
  // If nothing was written between the requested time and the next backup, the log has no entry after that time. The
  // restored state is nevertheless the requested one.
  return { revision: first, isTarget: isReached || (await archive.lastAfter(applied.index)) >= next };
}

/** The leader's wall clock at the newest entry; null if no time was recorded. */
async function newestWallMs(engine: Engine): Promise<number | null> {
  const noted = await newestRecordedTime(engine);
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
