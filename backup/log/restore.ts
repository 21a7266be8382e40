/**
 * Point-in-time recovery: replays the archived log onto the preceding backup. A restore produces the requested state, or
 * fails and names the closest one.
 */
import { EngineSnapshotSource } from '../../node/data-directory/snapshot-source.ts';
import type { Lineage } from '../../node/store/cluster/index.ts';
import { isIncomplete } from '../../node/store/commands/index.ts';
import {
  type Engine,
  newestRecordedTime,
  raisedRevision,
  readMeta,
  recordedTimes,
} from '../../node/store/engine/index.ts';
import type { CommittedEntry } from '../../node/store/types.ts';
import { ArchivedLog } from '../catalog/archived-log.ts';
import { CLOCK_SKEW_MS, datedBefore, newestOf, takenBefore } from '../catalog/choose.ts';
import { type BackupRecord, lineageOf } from '../catalog/record.ts';
import { findNewer, type UnreadableBackup } from '../catalog/unreadable-backup.ts';
import { BackupError } from '../error.ts';
import { writeSnapshotFile } from '../snapshots/restore.ts';
import { extendsState } from '../timelines/assign.ts';
import { readTimelines, timelineNumbers } from '../timelines/timelines.ts';
import { BackupLoader, type BackupLoaderOptions, type LoadedBackup, lineageIn } from './backup-loader.ts';
import { findPositions, mayHavePassed, shownAt } from './position-at-time.ts';
import { ReadableLog } from './readable-log.ts';
import { committedEntriesAfter, replay } from './replay.ts';
import { type ClosestState, LATEST, type Target, TargetMissed } from './target-missed.ts';

export type StateOptions = BackupLoaderOptions & {
  readonly to: Target;
  /** The timeline's backups that `records` lacks. */
  readonly unreadable: readonly UnreadableBackup[];
};

export type RestoreOptions = StateOptions & {
  /** The snapshot file to create. It must not exist, and its content is valid only if the restore succeeds. */
  readonly file: string;
};

export type Restored = {
  /** The base backup. */
  readonly record: BackupRecord;
  readonly revision: number;
  /** The time of the last restored entry by the leader's clock; null if unknown. */
  readonly writtenAt: Date | null;
  /** Why users, roles and leases may be older than in a backup of the requested revision. */
  readonly warning: string | null;
};

/** Reads the restored state from a temporary store, which exists until the call returns. */
type ReadState = (engine: Engine, restored: Restored) => Promise<void>;

type Output = { readonly file: string } | { readonly read: ReadState };

/** The state that a restore has reached. */
type Reached = Omit<Restored, 'warning'> & {
  readonly lineage: Lineage;
  /** A damaged backup that the state should include, but does not. */
  readonly lacks: BackupRecord | null;
  /** For a time: whether the log continues past it, or reaches a later backup. */
  readonly coversTime: boolean;
};

/**
 * Writes the state at a time or revision to a snapshot file.
 * @throws TargetMissed, BackupError, NewerFormat
 */
export function restore(options: RestoreOptions): Promise<Restored> {
  return run(options);
}

/** Like `restore`, but writes no file. */
export function readRestoredState(options: StateOptions, read: ReadState): Promise<Restored> {
  return run({ ...options, read });
}

async function run(options: StateOptions & Output): Promise<Restored> {
  const { catalog } = options;
  const archive = new ArchivedLog(catalog);
  const timeline = (await timelineNumbers(catalog)).length > 1 ? catalog.timeline : null;
  return new Restore(options, new ReadableLog(archive), await archive.last(), timeline).run();
}

class Restore {
  readonly #options: StateOptions & Output;
  readonly #log: ReadableLog;
  readonly #loader: BackupLoader;
  /** The timeline's highest archived index. */
  readonly #lastIndex: number;
  /** The timeline to name beside a revision; null if the cluster has only one. */
  readonly #timeline: number | null;
  readonly #newest: BackupRecord;
  /** The highest revision of any backup, readable or not. */
  readonly #highestRevision: number;

  constructor(options: StateOptions & Output, log: ReadableLog, lastIndex: number, timeline: number | null) {
    this.#options = options;
    this.#log = log;
    this.#loader = new BackupLoader(options, log);
    this.#lastIndex = lastIndex;
    this.#timeline = timeline;
    this.#newest = newestOf(options.records);
    this.#highestRevision = options.unreadable.reduce(
      (highest, { revision }) => Math.max(highest, revision),
      this.#newest.revision,
    );
  }

  run(): Promise<Restored> {
    const { to } = this.#options;
    return to instanceof Date ? this.#toTime(to) : this.#toRevision(to);
  }

  async #toRevision(to: number): Promise<Restored> {
    const options = this.#options;
    const { records } = options;
    const newest = this.#newest;
    const record = records.findLast(({ revision }) => revision <= to);
    if (record === undefined) throw this.#beforeOldest();
    const isNewest = to >= this.#highestRevision && this.#lastIndex <= newest.index;
    if (isNewest && 'file' in options && (await this.#loader.copy(newest, options.file))) {
      const state = { record: newest, revision: newest.revision, lineage: lineageOf(newest), writtenAt: null };
      return this.#accept({ ...state, lacks: null, coversTime: false });
    }
    return this.#loader.withState(record, async (loaded) => {
      if (loaded.isComplete) await replay(loaded.engine, this.#log, { revision: to });
      return this.#finish(loaded, record, false);
    });
  }

  async #toTime(to: Date): Promise<Restored> {
    const { records } = this.#options;
    const dated = new Set(datedBefore(records, to));
    for (const record of takenBefore(records, to)) {
      const restored = await this.#loader.withState(record, async (loaded) => {
        const { engine, isComplete } = loaded;
        // Backups and log entries are timestamped by different clocks. The leader's clock decides.
        if (((await newestWallMs(engine)) ?? 0) >= to.getTime()) dated.delete(record);
        if (!dated.has(record) || (await mayHavePassed(recordedTimes(engine), to.getTime()))) return null;
        const backups = { base: record, lastBefore: [...dated][0]!, records, timeline: this.#timeline };
        return this.#finish(loaded, record, isComplete && (await replayToTime(engine, this.#log, to, backups)));
      });
      if (restored !== null) return restored;
    }
    if (dated.size > 0)
      throw ambiguous(
        [records[0]!, ...dated].map(({ revision }) => revision),
        this.#timeline,
      );
    throw this.#beforeOldest();
  }

  /** Passes the replayed state to the output, if it is the target. */
  async #finish(loaded: LoadedBackup, record: BackupRecord, coversTime: boolean): Promise<Restored> {
    const { engine, base, isComplete } = loaded;
    const options = this.#options;
    const { applied, replication } = await readMeta(engine);
    if (isIncomplete(replication))
      throw this.#missed('the cluster was a standby without a complete copy of its source', stateOf(base));
    const writtenMs = await newestWallMs(engine);
    const restored = await this.#accept({
      record: base,
      revision: applied.revision,
      writtenAt: writtenMs === null ? null : new Date(writtenMs),
      lineage: await lineageIn(engine),
      lacks: isComplete ? null : record,
      coversTime,
    });
    if ('read' in options) {
      await options.read(engine, restored);
      return restored;
    }
    if (options.to !== LATEST) {
      // Clients have seen revisions after the restored one. Bump the revision above them, so that none is reused. To
      // estimate the highest one, count one revision for each log entry after the newest backup.
      const highest = this.#highestRevision + Math.max(0, this.#lastIndex - this.#newest.index);
      await engine.write(await raisedRevision(engine, highest));
    }
    await writeSnapshot(engine, applied.revision, options.file, record.size_bytes);
    return restored;
  }

  /** @throws TargetMissed unless the state is the target */
  async #accept(reached: Reached): Promise<Restored> {
    const { to } = this.#options;
    const { record, revision, writtenAt, lineage, coversTime } = reached;
    const isTarget = to === LATEST ? (await this.#whyNotLatest(reached)) === null : coversTime || revision === to;
    if (isTarget) {
      // Users and leases change without a new revision.
      const lacking = revision === to ? (reached.lacks ?? this.#findUnreadable(reached, to)) : null;
      const warning =
        lacking && `users, roles and leases may be older than in backup ${lacking.id}, which cannot be read`;
      return { record, revision, writtenAt, warning };
    }
    await this.#loader.assertNotPruned(record);
    const notLatest = await this.#whyNotLatest(reached);
    const reason = to === LATEST ? notLatest : this.#whyStopped(reached, to);
    const end =
      lineage.index < this.#newest.index || revision < this.#highestRevision
        ? 'no archived log covers it'
        : `the backups${this.#lastIndex === 0 ? '' : ' and the archived log'} end before it`;
    throw this.#missed(reason ?? end, {
      revision,
      asOf: new Date(asOfMs(reached)),
      isLatest: notLatest === null,
      isReplayed: lineage.index > record.index,
    });
  }

  /** Why a state is not the newest one at the destination; null if it is. */
  async #whyNotLatest(reached: Reached): Promise<string | null> {
    const { catalog } = this.#options;
    const stopped = this.#whyStopped(reached, LATEST);
    if (stopped !== null) return stopped;
    if (reached.lineage.index < this.#newest.index) return `backup ${this.#newest.id} is newer`;
    for (const other of await readTimelines(catalog)) {
      const { timeline } = other.catalog;
      if (timeline !== catalog.timeline && (await extendsState(other, reached.lineage)))
        return `timeline ${timeline} has later entries of the same history`;
    }
    return null;
  }

  /** The damage or the gap between a state and a target; null if the archived log just ends. */
  #whyStopped(reached: Reached, to: Target): string | null {
    const { record, lineage, lacks } = reached;
    const isBeforeEnd = lineage.index < this.#lastIndex;
    const unreadable = this.#findUnreadable(reached, to);
    const problems = [
      unreadable && `it needs backup ${unreadable.id}, but ${unreadable.error.message}`,
      lacks && `backup ${lacks.id} is damaged, and the archived log does not lead to it from backup ${record.id}`,
      isBeforeEnd ? this.#log.problem : null,
    ].filter((problem) => problem !== null);
    if (problems.length > 0) return problems.join('; ');
    return isBeforeEnd ? 'the archived log has a gap' : null;
  }

  /** The last backup with an unreadable record between a state and a target. */
  #findUnreadable(reached: Reached, to: Target): UnreadableBackup | null {
    const state = { revision: reached.revision, asOfMs: asOfMs(reached) };
    return findNewer(this.#options.unreadable, state, to).at(-1) ?? null;
  }

  #beforeOldest(): TargetMissed {
    return this.#missed('the oldest backup is newer', stateOf(this.#options.records[0]!));
  }

  #missed(reason: string, closest: Omit<ClosestState, 'timeline'>): TargetMissed {
    return new TargetMissed(this.#options.to, reason, { ...closest, timeline: this.#timeline });
  }
}

function stateOf({ revision, taken_at }: BackupRecord): Omit<ClosestState, 'timeline'> {
  return { revision, asOf: new Date(taken_at), isLatest: false, isReplayed: false };
}

/** The last time at which the cluster is known to have had the state. */
function asOfMs({ record, writtenAt }: Reached): number {
  return Math.max(Date.parse(record.taken_at), writtenAt?.getTime() ?? 0);
}

type BackupsAround = Pick<ClosestState, 'timeline'> & {
  readonly base: BackupRecord;
  /** The newest backup that is dated before the time. It follows `base` only if a clock was set back. */
  readonly lastBefore: BackupRecord;
  readonly records: readonly BackupRecord[];
};

/**
 * Replays the log up to a time, and returns whether the log covers that time.
 * @throws BackupError if the time is ambiguous
 */
async function replayToTime(
  engine: Engine,
  log: ReadableLog,
  to: Date,
  { base, lastBefore, records, timeline }: BackupsAround,
): Promise<boolean> {
  const wallMs = to.getTime();
  const next = records.find(({ index, taken_at }) => index >= lastBefore.index && Date.parse(taken_at) >= wallMs);
  const through = next?.index ?? Number.POSITIVE_INFINITY;
  let lastRead = base.index;
  const entries = async function* (): AsyncGenerator<readonly CommittedEntry[], void> {
    for await (const some of committedEntriesAfter(lineageOf(base), log)) {
      lastRead = some.at(-1)!.index;
      yield some;
    }
  };
  const { positions, isReached } = await findPositions(entries(), wallMs, await newestRecordedTime(engine), through);
  const revisions: number[] = [];
  for (const position of positions) revisions.push(await replay(engine, log, { position }));
  const revision = revisions[0]!;
  if (lastRead < lastBefore.index) revisions.push(lastBefore.revision);
  // The time has passed by the clock of a backup, but not by the leader's.
  if (!isReached && next !== undefined && Date.parse(next.taken_at) > wallMs + CLOCK_SKEW_MS)
    revisions.push(Math.min(revision, next.revision));
  if (new Set(revisions).size > 1) throw ambiguous(revisions, timeline);
  // If nothing was written between the requested time and the next backup, the log has no entry after that time. The
  // restored state is nevertheless the requested one.
  return isReached || (await lineageIn(engine)).index >= through;
}

function ambiguous(revisions: readonly number[], timeline: number | null): BackupError {
  const [first, last] = [Math.min(...revisions), Math.max(...revisions)];
  const choices = first === last ? `${first} or an earlier one` : `${first} or ${last}`;
  return new BackupError(
    `that time is ambiguous because a clock was wrong or was set back; it can mean revision ${choices}: specify a revision instead${timeline === null ? '' : `, and timeline ${timeline}`}`,
  );
}

/** The leader's wall clock at the newest entry; null if no time was recorded. */
async function newestWallMs(engine: Engine): Promise<number | null> {
  const noted = await newestRecordedTime(engine);
  return noted === null ? null : shownAt(noted, (await readMeta(engine)).applied.timeMs);
}

/** @param dataRevision the revision before it was raised */
async function writeSnapshot(engine: Engine, dataRevision: number, file: string, sizeBytes: number): Promise<void> {
  const { applied, cluster } = await readMeta(engine);
  const { index, term, revision } = applied;
  const header = { ...cluster, index, term, revision, ...(dataRevision < revision ? { dataRevision } : {}) };
  const source = new EngineSnapshotSource('restored', header, engine.snapshot());
  try {
    await writeSnapshotFile(source.chunks(0), file, sizeBytes);
  } finally {
    await source.close();
  }
}
