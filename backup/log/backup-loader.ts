/**
 * Loads the base backups of one restore. The state of a damaged backup is rebuilt from an older backup and the archived
 * log, so damage can make a restore fail, but never makes it return an earlier revision.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Engine } from '../../node/store/engine.ts';
import { LINEAGE_ROW, lineageInRow } from '../../node/store/layout/lineage-row.ts';
import { readMeta } from '../../node/store/layout/meta.ts';
import { continuity, type Lineage, lastWriter } from '../../node/store/lineage.ts';
import { ArchivedLog } from '../catalog/archived-log.ts';
import type { Catalog } from '../catalog/catalog.ts';
import { type BackupRecord, lineageOf } from '../catalog/record.ts';
import { BackupError } from '../error.ts';
import { BackupDamaged, readBackup } from '../snapshots/read-snapshot.ts';
import { restoreSnapshotFile } from '../snapshots/restore.ts';
import { withStore } from '../snapshots/scratch-store.ts';
import { replay } from './replay.ts';

export type BackupLoaderOptions = {
  readonly catalog: Catalog;
  /** All backups of the catalog's timeline, from oldest to newest. */
  readonly records: readonly BackupRecord[];
  /** The target: a time, the last revision to restore, or infinity for the latest state. */
  readonly to: number | Date;
  /** An empty local directory with space for the whole store. */
  readonly scratchDirectory: string;
  /** Called once for each backup that turns out to be damaged. */
  readonly onDamaged?: (record: BackupRecord, error: BackupDamaged) => void;
};

export class BackupLoader {
  readonly #options: BackupLoaderOptions;
  readonly #damaged = new Map<BackupRecord, BackupDamaged>();

  constructor(options: BackupLoaderOptions) {
    this.#options = options;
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
   * Calls `use` with a temporary store in the state of `record`, and with the backup that was read for it.
   * @throws BackupError, NewerFormat
   */
  async withState<T>(record: BackupRecord, use: (engine: Engine, base: BackupRecord) => Promise<T>): Promise<T> {
    const { catalog, records, scratchDirectory } = this.#options;
    for (const base of records.slice(0, records.indexOf(record) + 1).toReversed()) {
      if (this.#damaged.has(base)) continue;
      try {
        return await withStore(join(scratchDirectory, base.id), readBackup(catalog, base), async (engine) => {
          if (base !== record) await this.#rebuild(engine, base, record);
          return use(engine, base);
        });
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

  async #rebuild(engine: Engine, base: BackupRecord, damaged: BackupRecord): Promise<void> {
    const { catalog, to } = this.#options;
    const revision = await replay(engine, new ArchivedLog(catalog), { index: damaged.index });
    const state = await lineageIn(engine);
    const isSameHistory = continuity(lineageOf(damaged), state.index, lastWriter(state)) !== 'Forked';
    // Users and leases change without a new revision, so an equal revision suffices only if it is the target. `restore`
    // then reports the shortfall.
    const isComplete = revision === damaged.revision && (state.index === damaged.index || revision === to);
    if (isSameHistory && isComplete) return;
    await this.assertNotPruned(base);
    throw new BackupError(
      `backup ${damaged.id} is damaged, and the archived log does not lead to it from backup ${base.id}: ` +
        `to accept the loss of later changes, restore revision ${isSameHistory ? revision : base.revision} with --to, ` +
        'or revision on Kubernetes',
    );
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
