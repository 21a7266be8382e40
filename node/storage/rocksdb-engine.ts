/**
 * The store's `Engine` on RocksDB. Writes that were not flushed when a process ended are gone: the Raft log replays
 * them, and RocksDB's own log, which the binding cannot turn off, is never read (`forgetUnflushed`). Everything runs on
 * other threads. To take one row at a time across the binding costs more than RocksDB itself, so reads and writes go in
 * batches.
 */
import { join } from 'node:path';
import RocksDB from 'rocksdb-native';
import type {
  Engine,
  EngineOperation,
  EngineReader,
  EngineSnapshot,
  KeyRange,
  PageOptions,
  ReclaimOptions,
  Row,
  ScanOptions,
} from '../store/engine.ts';
import { MergesStopped } from '../store/errors.ts';
import { DataDamaged } from './errors.ts';
import { reclaimSpace } from './reclaim-space.ts';
import { RowIterator } from './row-iterator.ts';
import { systemDisk } from './system-disk.ts';

/**
 * Options for a member that stays small: two write buffers, the binding's block cache of 32 MiB, and index and filter
 * blocks in that cache, not beside it.
 */
const OPTIONS: RocksDB.Options = {
  writeBufferSize: 16 * 1024 * 1024,
  maxWriteBufferNumber: 2,
  maxBackgroundJobs: 2,
  maxOpenFiles: 256,
  tableBlockSize: 8 * 1024,
  optimizeFiltersForMemory: true,
  partitionPinningTier: RocksDB.constants.pinningTier.NONE,
  unpartitionedPinningTier: RocksDB.constants.pinningTier.FLUSHED_AND_SIMILAR,
};

/**
 * How many rows one trip across the binding brings. With a bound on bytes there are fewer: a trip may bring that many
 * of the largest keys and values.
 */
const ROWS_PER_TRIP = 1024;
const SMALL_ROWS_PER_BOUNDED_TRIP = 256;
const ROWS_PER_BOUNDED_TRIP = 32;

/**
 * Opens the RocksDB in this folder as it was last flushed, and makes it when there is none.
 *
 * @throws DataDamaged when RocksDB finds that files are not what it wrote
 */
export async function openRocksDbEngine(directory: string): Promise<Engine> {
  await forgetUnflushed(directory);
  const db = new RocksDB(directory, OPTIONS);
  await named(directory, db.ready());
  return new RocksDbEngine(directory, db);
}

/**
 * Removes RocksDB's own log, whose files are not synced. While a write buffer is flushed there are two of them, and after a
 * loss of power the newer one may be there without the older: RocksDB would take the later batches and the applied index in
 * them, notice nothing, and lack keys that nobody replays. The tables hold all batches up to a flush, and nothing after it.
 */
async function forgetUnflushed(directory: string): Promise<void> {
  const names = await systemDisk.list(directory).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw error;
  });
  const logs = names.filter((name) => /^\d+\.log$/.test(name));
  for (const name of logs) await systemDisk.remove(join(directory, name));
  // A log that came back after the next loss of power would be read as the end of what is written from now on.
  if (logs.length > 0) await systemDisk.syncDirectory(directory);
}

export class RocksDbReader implements EngineReader {
  protected readonly directory: string;
  protected readonly db: RocksDB;
  /** The iterators of walks that are under way. RocksDB closes only once there are none. */
  readonly #walks = new Set<RowIterator>();

  constructor(directory: string, db: RocksDB) {
    this.directory = directory;
    this.db = db;
  }

  async get(key: Uint8Array): Promise<Buffer | null> {
    return (await this.getMany([key]))[0]!;
  }

  async getMany(keys: readonly Uint8Array[]): Promise<(Buffer | null)[]> {
    if (keys.length === 0) return [];
    const batch = this.db.read({ capacity: keys.length, autoDestroy: true });
    const values = keys.map((key) => batch.get(key));
    batch.tryFlush();
    return named(this.directory, Promise.all(values));
  }

  async scan({ from, to }: KeyRange, options: ScanOptions): Promise<Row[]> {
    const { limit, maxBytes, hasSmallValues = false, reverse = false, keysOnly = false } = options;
    if (limit <= 0 || Buffer.compare(from, to) >= 0) return [];
    const perTrip = maxBytes === undefined ? ROWS_PER_TRIP : rowsPerBoundedTrip(hasSmallValues || keysOnly);
    // Asking for one row more than the limit tells the binding that a trip with `limit` rows was the last one.
    const capacity = Math.min(limit + 1, perTrip);
    const iterator = this.db.iterator({ gte: from, lt: to }, { reverse, values: !keysOnly, limit, capacity });
    return named(this.directory, takePage(iterator, maxBytes ?? Number.POSITIVE_INFINITY));
  }

  async *pages({ from, to }: KeyRange, options: PageOptions): AsyncGenerator<Row[], void, undefined> {
    const { pageRows, pageBytes, hasSmallValues = false, reverse = false, keysOnly = false } = options;
    if (Buffer.compare(from, to) >= 0) return;
    const capacity = rowsPerBoundedTrip(hasSmallValues || keysOnly);
    const rows = new RowIterator(this.db.iterator({ gte: from, lt: to }, { reverse, values: !keysOnly, capacity }));
    this.#walks.add(rows);
    try {
      for (;;) {
        const page = await named(this.directory, rows.page(pageRows, pageBytes ?? Number.POSITIVE_INFINITY));
        if (page.length === 0) return;
        yield page;
      }
    } finally {
      this.#walks.delete(rows);
      rows.close();
    }
  }

  endWalks(): void {
    for (const rows of this.#walks) rows.close(new Error('it was closed while its rows were being read'));
  }
}

/** A trip may bring that many of the largest rows. */
function rowsPerBoundedTrip(hasSmallRows: boolean): number {
  return hasSmallRows ? SMALL_ROWS_PER_BOUNDED_TRIP : ROWS_PER_BOUNDED_TRIP;
}

class RocksDbSnapshot extends RocksDbReader implements EngineSnapshot {
  readonly #open: Set<RocksDbSnapshot>;

  /** @param open the snapshots that are open, this one among them until it is closed */
  constructor(directory: string, db: RocksDB, open: Set<RocksDbSnapshot>) {
    super(directory, db);
    this.#open = open;
    open.add(this);
  }

  close(): Promise<void> {
    this.endWalks();
    this.#open.delete(this);
    return this.db.close();
  }
}

class RocksDbEngine extends RocksDbReader implements Engine {
  readonly #snapshots = new Set<RocksDbSnapshot>();

  async write(operations: readonly EngineOperation[]): Promise<void> {
    const batch = this.db.write({ capacity: Math.max(1, operations.length), autoDestroy: true });
    for (const operation of operations) {
      if (operation.kind === 'Put') batch.tryPut(operation.key, operation.value);
      else if (operation.kind === 'Delete') batch.tryDelete(operation.key);
      else if (Buffer.compare(operation.from, operation.to) < 0) batch.tryDeleteRange(operation.from, operation.to);
    }
    await named(this.directory, batch.flush());
  }

  snapshot(): EngineSnapshot {
    return new RocksDbSnapshot(this.directory, this.db.snapshot(), this.#snapshots);
  }

  flush(): Promise<void> {
    return named(this.directory, this.db.flush());
  }

  reclaim(options: ReclaimOptions): Promise<number> {
    return named(this.directory, reclaimSpace(this.db, this, options));
  }

  async sizeBytes(): Promise<number> {
    const files = await this.db.getProperty('rocksdb.total-sst-files-size');
    const buffers = await this.db.getProperty('rocksdb.size-all-mem-tables');
    return Number(files) + Number(buffers);
  }

  close(): Promise<void> {
    for (const reader of [this, ...this.#snapshots]) reader.endWalks();
    return this.db.close();
  }
}

function takePage(iterator: RocksDB.Iterator, maxBytes: number): Promise<Row[]> {
  return new Promise((resolve, reject) => {
    const rows: Row[] = [];
    let bytes = 0;
    iterator.on('data', ({ key, value }) => {
      if (bytes >= maxBytes) return;
      rows.push({ key, value: value ?? EMPTY });
      bytes += key.length + (value?.length ?? 0);
      if (bytes >= maxBytes) iterator.destroy();
    });
    iterator.on('error', reject);
    // The read ends at 'end', not only at 'close': closing costs one more trip to RocksDB's threads.
    iterator.on('end', () => resolve(rows));
    iterator.on('close', () => resolve(rows));
  });
}

const EMPTY = Buffer.alloc(0);

/**
 * Adds to an error of the binding which database it is about, and whether that is damaged, which the binding says only
 * in words. What another try could read, or what a full disk or a missing right explains, is no damage: it must not
 * cost a member its data.
 */
async function named<T>(directory: string, outcome: Promise<T>): Promise<T> {
  try {
    return await outcome;
  } catch (error) {
    if (error instanceof MergesStopped) throw error;
    const message = reasonOf(error as Error);
    if (DAMAGE.test(message) && !NO_DAMAGE.test(message))
      throw new DataDamaged(directory, 0, message, { cause: error });
    throw new Error(`RocksDB in ${directory}: ${message}`, { cause: error });
  }
}

/** What RocksDB has said. Of a batch that fails, the binding tells that only as the cause. */
export function reasonOf(error: Error): string {
  return (error.cause instanceof Error ? error.cause : error).message;
}

const DAMAGE =
  /corrupt|mismatch|magic number|malformed|truncated|too short|bad (block|entry)|CURRENT file|existing log file|MANIFEST-\d+: No such file/i;
const NO_DAMAGE = /input\/output error|no space left|too many open files|permission denied|hold lock|lock file/i;
