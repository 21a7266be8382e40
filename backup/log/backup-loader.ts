/** Loads the base backups of one restore. The state of a damaged backup is rebuilt from an older one and the archived log. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { continuity, type Lineage, lastWriter } from '../../node/store/cluster/index.ts';
import { type Engine, LINEAGE_ROW, lineageInRow, readMeta } from '../../node/store/engine/index.ts';
import type { Catalog } from '../catalog/catalog.ts';
import { type BackupRecord, lineageOf } from '../catalog/record.ts';
import { BackupError } from '../error.ts';
import { BackupDamaged, readBackup } from '../snapshots/read-snapshot.ts';
import { restoreSnapshotFile } from '../snapshots/restore.ts';
import { withStore } from '../snapshots/scratch-store.ts';
import type { ReadableLog } from './readable-log.ts';
import { replay } from './replay.ts';

export type BackupLoaderOptions = {
  readonly catalog: Catalog;
  /** All backups of the catalog's timeline, from oldest to newest. */
  readonly records: readonly BackupRecord[];
  /** An empty local directory with space for the whole store. */
  readonly scratchDirectory: string;
  /** Called once for each backup that turns out to be damaged. */
  readonly onDamaged?: (record: BackupRecord, error: BackupDamaged) => void;
};

export type LoadedBackup = {
  /** A temporary store. */
  readonly engine: Engine;
  /** The backup that was read. */
  readonly base: BackupRecord;
  /** False if the requested backup is damaged, and the store holds the closest earlier state. */
  readonly isComplete: boolean;
};

export class BackupLoader {
  readonly #options: BackupLoaderOptions;
  readonly #log: ReadableLog;
  readonly #damaged = new Map<BackupRecord, BackupDamaged>();

  constructor(options: BackupLoaderOptions, log: ReadableLog) {
    this.#options = options;
    this.#log = log;
  }

  /** Copies a backup's snapshot to a new file. If the backup is damaged, returns false and leaves no file. */
  async copy(record: BackupRecord, file: string): Promise<boolean> {
    try {
      await restoreSnapshotFile(this.#options.catalog, record, file);
      return true;
    } catch (error) {
      if (!(error instanceof BackupDamaged)) throw error;
      await rm(file, { force: true });
      await this.#noteDamage(record, error);
      return false;
    }
  }

  /**
   * Calls `use` with the state of `record`.
   * @throws BackupError, NewerFormat
   */
  async withState<T>(record: BackupRecord, use: (loaded: LoadedBackup) => Promise<T>): Promise<T> {
    const { records } = this.#options;
    for (const base of records.slice(0, records.indexOf(record) + 1).toReversed()) {
      if (this.#damaged.has(base)) continue;
      try {
        const used = await this.#withStore(base, async (engine) => {
          const rebuilt = base === record ? 'Complete' : await this.#rebuild(engine, record);
          if (rebuilt === 'Forked') return null;
          return { result: await use({ engine, base, isComplete: rebuilt === 'Complete' }) };
        });
        if (used !== null) return used.result;
        return await this.#withStore(base, (engine) => use({ engine, base, isComplete: false }));
      } catch (error) {
        if (!(error instanceof BackupDamaged)) throw error;
        await this.#noteDamage(base, error);
      }
    }
    const cause = this.#damaged.get(record)!;
    throw new BackupError(`${cause.message}, and no older backup is intact: use another copy of the backups`, {
      cause,
    });
  }

  async assertNotPruned({ id }: BackupRecord): Promise<void> {
    if (!(await this.#options.catalog.ids()).includes(id))
      throw new BackupError(`backup ${id} was pruned during the restore: start the restore again`);
  }

  #withStore<T>(base: BackupRecord, use: (engine: Engine) => Promise<T>): Promise<T> {
    const { catalog, scratchDirectory } = this.#options;
    return withStore(join(scratchDirectory, base.id), readBackup(catalog, base), use);
  }

  /** Replays the log up to a damaged backup. If the log belongs to another history, the store is unusable. */
  async #rebuild(engine: Engine, damaged: BackupRecord): Promise<'Complete' | 'Incomplete' | 'Forked'> {
    const revision = await replay(engine, this.#log, { index: damaged.index });
    const state = await lineageIn(engine);
    if (continuity(lineageOf(damaged), state.index, lastWriter(state)) === 'Forked') return 'Forked';
    if (state.index < damaged.index) return 'Incomplete';
    return revision === damaged.revision ? 'Complete' : 'Forked';
  }

  async #noteDamage(record: BackupRecord, error: BackupDamaged): Promise<void> {
    await this.assertNotPruned(record);
    this.#damaged.set(record, error);
    this.#options.onDamaged?.(record, error);
  }
}

export async function lineageIn(engine: Engine): Promise<Lineage> {
  const { applied, cluster } = await readMeta(engine);
  return lineageInRow(await engine.get(LINEAGE_ROW), cluster.clusterId, applied.index);
}
