/**
 * A view is the store as of one applied entry: a snapshot of its rows (RocksDB key-value pairs), and everything that a
 * reader must know to interpret them. Entries, clients, watches and background work all read through views. Nothing
 * changes a view, so a result cannot depend on what ran between two of its reads.
 */

import type { BlockCounts } from './block-counts.ts';
import type { EngineReader } from './engine.ts';
import type { PendingTombstones } from './large-deletes/pending-tombstones.ts';
import type { Meta } from './layout/meta.ts';
import { currentKey } from './layout/row-keys.ts';
import { decodeCurrent, type StoredEvent, type Version } from './layout/row-values.ts';
import { withoutRanges } from './sources/masked-source.ts';
import { type DeleteFinder, RevisionSource } from './sources/revision-source.ts';
import { type ChangedKey, CurrentSource, type RowSource } from './sources/row-source.ts';
import { type KeyAt, readPastVersions } from './sources/trails.ts';

/** What memory knows about the rows of one state. */
export type RowsState = {
  readonly meta: Meta;
  readonly counts: BlockCounts;
  /** The deleted ranges that still have their rows, and lack their events. */
  readonly tombstones: PendingTombstones;
  /** Shared by all views. It only suggests positions in history, which a read then looks up in its own rows. */
  readonly recentDeletes: DeleteFinder;
};

/** A view that stays open until `release`, which must be called exactly once. */
export type HeldView = { readonly view: StoreView; release(): void };

/** Runs a read on a view that is open until the read ends. */
export type ReadView = <T>(read: (view: StoreView) => Promise<T>) => Promise<T>;

export class StoreView {
  readonly reader: EngineReader;
  readonly #state: RowsState;

  constructor(reader: EngineReader, state: RowsState) {
    this.reader = reader;
    this.#state = state;
  }

  get meta(): Meta {
    return this.#state.meta;
  }

  get revision(): number {
    return this.#state.meta.applied.revision;
  }

  get counts(): BlockCounts {
    return this.#state.counts;
  }

  get tombstones(): PendingTombstones {
    return this.#state.tombstones;
  }

  /** The same view, read through a wrapper such as that of read/paced-read.ts. */
  through(wrap: (reader: EngineReader) => EngineReader): StoreView {
    return new StoreView(wrap(this.reader), this.#state);
  }

  /** The newest version of each key, possibly without its value, or null for a key that does not exist. */
  async newest(keys: readonly Buffer[]): Promise<(Version | null)[]> {
    const rows = await this.reader.getMany(keys.map(currentKey));
    return keys.map((key, n) => this.versionIn(key, rows[n]!));
  }

  /** Like `newest`, at revisions that are not compacted. Each read may load a value of the maximum size. */
  async pastVersions(reads: readonly KeyAt[]): Promise<(Version | null)[]> {
    const versions = await readPastVersions(this.reader, reads);
    const { tombstones } = this;
    const isDeleted = ({ key, revision }: KeyAt): boolean =>
      tombstones.keys.includes(key) && tombstones.through(revision).keys.includes(key);
    return versions.map((version, n) => (isDeleted(reads[n]!) ? null : version));
  }

  /** Decodes a key's row of the table of current versions. */
  versionIn(key: Buffer, row: Buffer | null): Version | null {
    return row === null || this.tombstones.keys.includes(key) ? null : decodeCurrent(key, row);
  }

  /**
   * The newest versions.
   *
   * @param changed the keys that a batch in progress has changed, sorted
   * @param keyCount the number of keys after those changes
   */
  current(changed: readonly ChangedKey[] = [], keyCount: number = this.meta.applied.keyCount): RowSource {
    return new CurrentSource(this.reader, keyCount, changed, this.counts, this.tombstones.keys);
  }

  /**
   * The versions at a revision that is not compacted.
   *
   * @param events the events of a batch in progress
   * @param resident the versions of the only range that will be read, at a state between the revision and this view
   */
  at(revision: number, events: readonly StoredEvent[] = [], resident?: RowSource): RowSource {
    const { recentDeletes, tombstones } = this.#state;
    // Only the engine's rows still have the keys under a range tombstone.
    const options = { recentDeletes, resident: tombstones.isEmpty ? resident : undefined };
    const source = new RevisionSource(this.reader, revision, events, options);
    return withoutRanges(source, this.tombstones.through(revision).keys);
  }
}

export async function readAndRelease<T>(
  { view, release }: HeldView,
  read: (view: StoreView) => Promise<T>,
): Promise<T> {
  try {
    return await read(view);
  } finally {
    release();
  }
}
