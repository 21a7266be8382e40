/** Point-in-time recovery: replays the archived log onto the preceding backup. */
import { EngineSnapshotSource } from '../../node/data-directory/snapshot-source.ts';
import type { Engine } from '../../node/store/engine.ts';
import { raisedRevision } from '../../node/store/initial-state.ts';
import { readMeta } from '../../node/store/layout/meta.ts';
import { newestRecordedTime, recordedTimes } from '../../node/store/layout/revision-times.ts';
import type { Lineage } from '../../node/store/lineage.ts';
import { isIncomplete } from '../../node/store/replication/state.ts';
import { ArchivedLog } from '../catalog/archived-log.ts';
import type { Catalog } from '../catalog/catalog.ts';
import { CLOCK_SKEW_MS, datedBefore, newestUpTo, takenBefore } from '../catalog/choose.ts';
import { type BackupRecord, lineageOf, RecordOffline } from '../catalog/record.ts';
import { findNewer, type UnreadableBackup } from '../catalog/unreadable-backup.ts';
import { BackupError } from '../error.ts';
import { writeSnapshotFile } from '../snapshots/restore.ts';
import { extendsState } from '../timelines/assign.ts';
import { readTimelines } from '../timelines/timelines.ts';
import { BackupLoader, type BackupLoaderOptions, lineageIn } from './backup-loader.ts';
import { findPositions, mayHavePassed, shownAt } from './position-at-time.ts';
import { committedEntriesAfter, replay } from './replay.ts';

export type RestoreOptions = BackupLoaderOptions & {
  /** The timeline's backups that `records` lacks. */
  readonly unreadable: readonly UnreadableBackup[];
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
  /** Why the restore ends before the newest archived write, or before the backup of the requested revision. */
  readonly shortfall?: string | undefined;
};

/**
 * Writes the state at a time or revision to a snapshot file. If the archive does not reach it, writes the closest
 * earlier state, unless a closer one is in an archive tier.
 * @throws BackupError, NewerFormat
 */
export async function restore(options: RestoreOptions): Promise<Restored> {
  const { unreadable, to } = options;
  const restored = await restoreFromReadable(options);
  const { record, revision, isTarget, writtenAt } = restored;
  const isLatest = to === Number.POSITIVE_INFINITY;
  if (isTarget && !isLatest) return restored;
  const asOfMs = Math.max(Date.parse(record.taken_at), writtenAt?.getTime() ?? 0);
  const closer = findNewer(unreadable, { revision, asOfMs }, to);
  const offline = closer.findLast(({ error }) => error instanceof RecordOffline);
  if (offline !== undefined) {
    throw new BackupError(
      `the restore needs backup ${offline.id}, but ${offline.error.message}. To accept the loss of later changes, ` +
        `restore revision ${revision} with --to, or revision on Kubernetes`,
    );
  }
  if (closer.length === 0 || !isLatest) return restored;
  return { ...restored, isTarget: false, shortfall: `the record of the later backup ${closer[0]!.id} is unreadable` };
}

async function restoreFromReadable(options: RestoreOptions): Promise<Restored> {
  const { catalog, records, unreadable, to, file } = options;
  const loader = new BackupLoader(options);
  const newest = newestUpTo(records);
  const archive = new ArchivedLog(catalog);
  const last = await archive.last();
  const highestRevision = unreadable.reduce((highest, { revision }) => Math.max(highest, revision), newest.revision);
  const isOfTime = to instanceof Date;
  const reachedAt = async (record: BackupRecord, revision: number, state: Lineage): Promise<Reached> => {
    if (state.index < record.index) {
      const shortfall = `the archived log ends before the damaged backup ${record.id}, whose users, roles and leases may be newer`;
      return { revision, isTarget: false, shortfall };
    }
    if (to !== Number.POSITIVE_INFINITY) return { revision, isTarget: revision === to };
    const shortfall = await shortfallOf(catalog, state, last);
    return { revision, isTarget: shortfall === undefined, shortfall };
  };
  if (!isOfTime && to >= highestRevision && last <= newest.index && (await loader.copy(newest, file))) {
    return { record: newest, ...(await reachedAt(newest, newest.revision, lineageOf(newest))), writtenAt: null };
  }
  const dated = new Set(isOfTime ? datedBefore(records, to) : []);
  for (const record of isOfTime ? takenBefore(records, to) : [newestUpTo(records, to)]) {
    const restored = await loader.withState(record, async (engine, base) => {
      if (isOfTime) {
        // Backups and log entries are timestamped by different clocks. The leader's clock decides.
        if (((await newestWallMs(engine)) ?? 0) >= to.getTime()) dated.delete(record);
        if (!dated.has(record) || (await mayHavePassed(recordedTimes(engine), to.getTime()))) return null;
      }
      const reached = isOfTime
        ? await replayToTime(engine, archive, to, { base: record, lastBefore: [...dated][0]!, records })
        : await reachedAt(record, await replay(engine, archive, { revision: to }), await lineageIn(engine));
      if (!reached.isTarget) await loader.assertNotPruned(base);
      if (isIncomplete((await readMeta(engine)).replication)) {
        throw new BackupError(
          `cannot restore revision ${reached.revision}: the cluster was a standby without a complete copy of its source. Choose another time or revision, such as ${record.revision}`,
        );
      }
      if (isOfTime || Number.isFinite(to)) {
        // Clients have seen revisions after the restored one. Bump the revision above them, so that none is reused. To
        // estimate the highest one, count one revision for each log entry after the newest backup.
        await engine.write(await raisedRevision(engine, highestRevision + Math.max(0, last - newest.index)));
      }
      await writeSnapshot(engine, file, record.size_bytes);
      const writtenMs = await newestWallMs(engine);
      return { record: base, ...reached, writtenAt: writtenMs === null ? null : new Date(writtenMs) };
    });
    if (restored !== null) return restored;
  }
  if (dated.size > 0) throw ambiguous([records[0]!, ...dated].map(({ revision }) => revision));
  throw new BackupError(`no backup was taken before that time: the oldest was taken at ${records[0]!.taken_at}`);
}

/**
 * Why a restored state is not the newest one at the destination; undefined if it is.
 * @param last the timeline's highest archived index
 */
async function shortfallOf(catalog: Catalog, state: Lineage, last: number): Promise<string | undefined> {
  if (state.index < last) return 'the archived log has a gap after it, and no later backup exists';
  for (const other of await readTimelines(catalog)) {
    const { timeline } = other.catalog;
    if (timeline !== catalog.timeline && (await extendsState(other, state)))
      return `timeline ${timeline} has later entries of the same history`;
  }
  return undefined;
}

/**
 * Replays the log up to a time.
 * @param lastBefore the newest backup that is dated before the time. It follows `base` only if a clock was set back.
 * @throws BackupError if the time is ambiguous
 */
async function replayToTime(
  engine: Engine,
  archive: ArchivedLog,
  to: Date,
  { base, lastBefore, records }: { base: BackupRecord; lastBefore: BackupRecord; records: readonly BackupRecord[] },
): Promise<Reached> {
  const wallMs = to.getTime();
  const next = records.find(({ index, taken_at }) => index >= lastBefore.index && Date.parse(taken_at) >= wallMs);
  const through = next?.index ?? Number.POSITIVE_INFINITY;
  const entries = committedEntriesAfter(lineageOf(base), archive);
  const { positions, isReached } = await findPositions(entries, wallMs, await newestRecordedTime(engine), through);
  const revisions: number[] = [];
  for (const position of positions) revisions.push(await replay(engine, archive, { position }));
  const revision = revisions[0]!;
  const archived = await archive.lastAfter(base.index);
  if (archived < lastBefore.index) revisions.push(lastBefore.revision);
  // The time has passed by the clock of a backup, but not by the leader's.
  if (!isReached && next !== undefined && Date.parse(next.taken_at) > wallMs + CLOCK_SKEW_MS)
    revisions.push(Math.min(revision, next.revision));
  if (new Set(revisions).size > 1) throw ambiguous(revisions);
  // If nothing was written between the requested time and the next backup, the log has no entry after that time. The
  // restored state is nevertheless the requested one.
  return { revision, isTarget: isReached || archived >= through };
}

function ambiguous(revisions: readonly number[]): BackupError {
  const [first, last] = [Math.min(...revisions), Math.max(...revisions)];
  const choices = first === last ? `${first} or an earlier one` : `${first} or ${last}`;
  return new BackupError(
    `that time is ambiguous because a clock was wrong or was set back; it can mean revision ${choices}: specify a revision instead`,
  );
}

/** The leader's wall clock at the newest entry; null if no time was recorded. */
async function newestWallMs(engine: Engine): Promise<number | null> {
  const noted = await newestRecordedTime(engine);
  return noted === null ? null : shownAt(noted, (await readMeta(engine)).applied.timeMs);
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
