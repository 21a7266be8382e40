/**
 * The store's `Engine` on RocksDB. Unflushed writes are lost when the process ends, and are replayed from the Raft log.
 * RocksDB's write-ahead log, which the binding cannot disable, is never read (`removeWriteAheadLog`). All work runs on
 * background threads. Reads and writes are batched, because a call through the binding for one row (key-value pair)
 * costs more than RocksDB's own work.
 */

import { join } from 'node:path';
import RocksDB from 'rocksdb-native';
import { freeBuffer } from '../../platform/runtime/free-buffer.ts';
import { CompactionsStopped } from '../store/commands/index.ts';
import type {
  Engine,
  EngineBacklog,
  EngineOperation,
  EngineReader,
  EngineSnapshot,
  KeyRange,
  PageOptions,
  ReclaimOptions,
  RequestLifetime,
  Row,
  ScanOptions,
} from '../store/engine/index.ts';
import { keyAfter } from '../store/keys/index.ts';
import { DataDamaged } from './errors.ts';
import { parsePoolSize, ReadThreads } from './read-threads.ts';
import { reclaimSpace } from './reclaim-space.ts';
import { trimInfoLogs } from './rocksdb-info-log.ts';
import { RowIterator } from './row-iterator.ts';
import { systemDisk } from './system-disk.ts';

/** Options for a small memory footprint: two write buffers, and the binding's 32 MiB block cache. */
const OPTIONS: RocksDB.Options = {
  writeBufferSize: 16 * 1024 * 1024,
  maxWriteBufferNumber: 2,
  maxBackgroundJobs: 2,
  maxOpenFiles: 256,
  tableBlockSize: 8 * 1024,
  optimizeFiltersForMemory: true,
  // No filters in the bottom level, where they would need more memory than the indexes.
  optimizeFiltersForHits: true,
  partitionPinningTier: RocksDB.constants.pinningTier.NONE,
  unpartitionedPinningTier: RocksDB.constants.pinningTier.FLUSHED_AND_SIMILAR,
};

/**
 * Rows fetched per call through the binding. Reads with a byte limit fetch fewer, because every row could have the
 * maximum size.
 */
const ROWS_PER_FETCH = 1024;
const SMALL_ROWS_PER_BOUNDED_FETCH = 256;
const ROWS_PER_BOUNDED_FETCH = 32;
const FIRST_PAGE_ROWS = 2;
const MAX_GROWTH_FACTOR = 8;
const TRIM_LOGS_INTERVAL_MS = 60_000;

/** All engines of a process share one thread pool. */
const readThreads = new ReadThreads(
  parsePoolSize(process.env['UV_THREADPOOL_SIZE']),
  () => process.resourceUsage().fsRead,
);

/**
 * Opens the database in this directory as of its last flush, creating it if needed.
 *
 * @param maxIndexBytes the indexes of the SST files stay in memory, unless they are already larger than this. Otherwise
 * they share the block cache, where one that exceeds a 512 KiB shard is read again for every lookup. The binding
 * cannot partition indexes.
 * @throws DataDamaged if RocksDB detects corruption
 */
export async function openRocksDbEngine(directory: string, maxIndexBytes = 0): Promise<Engine> {
  const names = await systemDisk.list(directory).catch((error: NodeJS.ErrnoException): string[] => {
    if (error.code === 'ENOENT') return [];
    throw error;
  });
  const hasTables = names.some((name) => name.endsWith('.sst'));
  // RocksDB would create an empty database, and delete the SST files as unreferenced.
  if (!names.includes('CURRENT') && hasTables) {
    throw new DataDamaged(join(directory, 'CURRENT'), 0, 'it is missing, although the directory contains SST files');
  }
  await removeWriteAheadLog(directory, names);
  const holdsIndexes = maxIndexBytes > 0 && (!hasTables || (await storedIndexBytes(directory)) <= maxIndexBytes);
  const db = new RocksDB(directory, { ...OPTIONS, tableCacheIndexAndFilterBlocks: !holdsIndexes });
  await withDatabaseErrors(directory, db.ready());
  return new RocksDbEngine(directory, db);
}

/** Infinite if the properties of a file are unreadable. The first read of that file then reports the cause. */
async function storedIndexBytes(directory: string): Promise<number> {
  const db = new RocksDB(directory, { ...OPTIONS, readOnly: true });
  await withDatabaseErrors(directory, db.ready());
  try {
    const properties = await db.getProperty('rocksdb.aggregated-table-properties');
    return Number(/index block size[^=]*=(\d+)/.exec(properties)?.[1] ?? Number.POSITIVE_INFINITY);
  } finally {
    await db.close();
  }
}

/**
 * Removes RocksDB's write-ahead log, which is not synced. That log has two files during a flush, and a power loss may
 * keep the newer one without the older. RocksDB would then recover the later batches and their applied index without an
 * error, and the missing keys would never be replayed. The SST files hold exactly the batches up to the last flush.
 */
async function removeWriteAheadLog(directory: string, names: readonly string[]): Promise<void> {
  const logs = names.filter((name) => /^\d+\.log$/.test(name));
  for (const name of logs) await systemDisk.remove(join(directory, name));
  // A log file that reappeared after the next power loss would be replayed on top of newer writes.
  if (logs.length > 0) await systemDisk.syncDirectory(directory);
}

export class RocksDbReader implements EngineReader {
  protected readonly directory: string;
  protected readonly db: RocksDB;
  /** The iterators of scans in progress. RocksDB closes only when there are none. */
  readonly #iterators = new Set<RowIterator>();

  constructor(directory: string, db: RocksDB) {
    this.directory = directory;
    this.db = db;
  }

  async get(key: Uint8Array): Promise<Buffer | null> {
    return (await this.getMany([key]))[0]!;
  }

  yieldTurn(): Promise<void> {
    return new Promise((resolve) => setImmediate(resolve));
  }

  async getMany(keys: readonly Uint8Array[]): Promise<(Buffer | null)[]> {
    if (keys.length === 0) return [];
    const batch = this.db.read({ capacity: keys.length, autoDestroy: true });
    const values = keys.map((key) => batch.get(key));
    batch.tryFlush();
    return withDatabaseErrors(this.directory, Promise.all(values));
  }

  async scan({ from, to }: KeyRange, options: ScanOptions): Promise<Row[]> {
    const { limit, maxBytes, hasSmallValues = false, reverse = false, keysOnly = false } = options;
    if (limit <= 0 || (maxBytes ?? 1) <= 0 || Buffer.compare(from, to) >= 0) return [];
    const perFetch = maxBytes === undefined ? ROWS_PER_FETCH : rowsPerBoundedFetch(hasSmallValues || keysOnly);
    // With space for one extra row, the binding detects the end of the scan without another fetch.
    const capacity = Math.min(limit + 1, perFetch);
    for (;;) {
      const iterator = this.db.iterator({ gte: from, lt: to }, { reverse, values: !keysOnly, limit, capacity });
      const rows = await withDatabaseErrors(this.directory, takePage(iterator, maxBytes ?? Number.POSITIVE_INFINITY));
      if (rows.length > 0 || !reverse || (await this.#confirmEmpty({ from, to }))) return rows;
    }
  }

  async *pages({ from, to }: KeyRange, options: PageOptions): AsyncGenerator<Row[], void, undefined> {
    if (options.pageRows <= 0 || (options.pageBytes ?? 1) <= 0 || Buffer.compare(from, to) >= 0) return;
    if (options.avoidsReadAhead) return yield* scannedPages(this, { from, to }, options);
    for (;;) {
      const hasRows = yield* this.#iteratedPages({ from, to }, options);
      if (hasRows || !options.reverse || (await this.#confirmEmpty({ from, to }))) return;
    }
  }

  /**
   * Verifies a reverse read that found nothing. Such a read starts with a seek to the end of the range, and the binding
   * takes a failure of that seek for the end of the database. Forward reads report their errors.
   *
   * @returns false if the read must be repeated, because the error was transient or a row has been written since
   */
  async #confirmEmpty(range: KeyRange): Promise<boolean> {
    const oneKey = { limit: 1, keysOnly: true };
    if ((await this.scan(range, oneKey)).length === 0) return true;
    // The same seek throws here if its error persists.
    await this.scan({ from: range.to, to: keyAfter(range.to) }, oneKey);
    return false;
  }

  /** @returns whether there were any rows */
  async *#iteratedPages({ from, to }: KeyRange, options: PageOptions): AsyncGenerator<Row[], boolean, undefined> {
    const { pageRows, pageBytes, hasSmallValues = false, reverse = false, keysOnly = false } = options;
    const capacity = rowsPerBoundedFetch(hasSmallValues || keysOnly);
    const rows = new RowIterator(this.db.iterator({ gte: from, lt: to }, { reverse, values: !keysOnly, capacity }));
    this.#iterators.add(rows);
    try {
      for (let hasRows = false; ; hasRows = true) {
        const page = await withDatabaseErrors(
          this.directory,
          rows.page(pageRows, pageBytes ?? Number.POSITIVE_INFINITY),
        );
        if (page.length === 0) return hasRows;
        yield page;
      }
    } finally {
      this.#iterators.delete(rows);
      rows.close();
    }
  }

  closeIterators(): void {
    for (const rows of this.#iterators) rows.close(new Error('it was closed while its rows were being read'));
  }
}

function rowsPerBoundedFetch(hasSmallRows: boolean): number {
  return hasSmallRows ? SMALL_ROWS_PER_BOUNDED_FETCH : ROWS_PER_BOUNDED_FETCH;
}

class RocksDbSnapshot extends RocksDbReader implements EngineSnapshot {
  readonly #open: Set<RocksDbSnapshot>;

  /** @param open the set of open snapshots, which includes this one until it is closed */
  constructor(directory: string, db: RocksDB, open: Set<RocksDbSnapshot>) {
    super(directory, db);
    this.#open = open;
    open.add(this);
  }

  forClient(request: RequestLifetime): EngineReader {
    return readThreads.confine(this, request);
  }

  close(): Promise<void> {
    this.closeIterators();
    this.#open.delete(this);
    return this.db.close();
  }
}

class RocksDbEngine extends RocksDbReader implements Engine {
  readonly #snapshots = new Set<RocksDbSnapshot>();
  #trimming = this.#trimLogs();
  readonly #trimTimer = setInterval(() => {
    this.#trimming = this.#trimming.then(() => this.#trimLogs());
  }, TRIM_LOGS_INTERVAL_MS).unref();

  async write(operations: readonly EngineOperation[]): Promise<void> {
    const batch = this.db.write({ capacity: Math.max(1, operations.length), autoDestroy: true });
    for (const operation of operations) {
      if (operation.kind === 'Put') batch.tryPut(operation.key, operation.value);
      else if (operation.kind === 'Delete') batch.tryDelete(operation.key);
      else if (Buffer.compare(operation.from, operation.to) < 0) batch.tryDeleteRange(operation.from, operation.to);
    }
    await withDatabaseErrors(this.directory, batch.flush());
    for (const operation of operations) {
      if (operation.kind === 'Put' && operation.isDisposable) freeBuffer(operation.value);
    }
  }

  snapshot(): EngineSnapshot {
    return new RocksDbSnapshot(this.directory, this.db.snapshot(), this.#snapshots);
  }

  flush(): Promise<void> {
    return withDatabaseErrors(this.directory, this.db.flush());
  }

  reclaim(options: ReclaimOptions): Promise<number> {
    return withDatabaseErrors(this.directory, reclaimSpace(this.db, this, options));
  }

  async backlog(): Promise<EngineBacklog> {
    const read = async (name: string): Promise<number> => Number(await this.db.getProperty(`rocksdb.${name}`));
    return {
      pendingCompactionBytes: await read('estimate-pending-compaction-bytes'),
      levelZeroFiles: await read('num-files-at-level0'),
      unflushedMemtables: await read('num-immutable-mem-table'),
      isStallingWrites: (await read('is-write-stopped')) > 0 || (await read('actual-delayed-write-rate')) > 0,
      backgroundErrors: await read('background-errors'),
    };
  }

  async indexBytes(): Promise<number> {
    return Number(await this.db.getProperty('rocksdb.estimate-table-readers-mem'));
  }

  async sizeBytes(): Promise<number> {
    const files = await this.db.getProperty('rocksdb.total-sst-files-size');
    const buffers = await this.db.getProperty('rocksdb.size-all-mem-tables');
    return Number(files) + Number(buffers);
  }

  async close(): Promise<void> {
    clearInterval(this.#trimTimer);
    for (const reader of [this, ...this.#snapshots]) reader.closeIterators();
    await Promise.all([this.db.close(), this.#trimming]);
  }

  /** A failure affects no data, and the next interval tries again. */
  #trimLogs(): Promise<void> {
    return trimInfoLogs(this.directory).catch(() => {});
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
    // Resolve on 'end' without waiting for 'close', which costs another round trip to RocksDB's threads.
    iterator.on('end', () => resolve(rows));
    iterator.on('close', () => resolve(rows));
  });
}

const EMPTY = Buffer.alloc(0);

/**
 * Adds the database's path to an error from the binding, and classifies corruption, which the binding reports only in
 * the message. Transient errors, a full disk and permission errors are not corruption, because a member that reports
 * corruption must be replaced and loses its data.
 */
async function withDatabaseErrors<T>(directory: string, outcome: Promise<T>): Promise<T> {
  try {
    return await outcome;
  } catch (error) {
    if (error instanceof CompactionsStopped) throw error;
    const message = reasonOf(error as Error);
    if (DAMAGE.test(message) && !NO_DAMAGE.test(message))
      throw new DataDamaged(directory, 0, message, { cause: error });
    throw new Error(`RocksDB in ${directory}: ${message}`, { cause: error });
  }
}

/** RocksDB's own error message. For a failed batch, the binding reports it only as the cause. */
export function reasonOf(error: Error): string {
  return (error.cause instanceof Error ? error.cause : error).message;
}

const DAMAGE =
  /corrupt|mismatch|magic number|malformed|truncated|too short|bad (block|entry)|CURRENT file|existing log file|MANIFEST-\d+: No such file/i;
const NO_DAMAGE = /input\/output error|no space left|too many open files|permission denied|hold lock|lock file/i;

/** Reads each page with its own scan. An open RocksDB iterator buffers dozens of rows, however large they are. */
async function* scannedPages(
  reader: Pick<EngineReader, 'scan'>,
  range: KeyRange,
  { pageRows, pageBytes = Number.POSITIVE_INFINITY, ...options }: PageOptions,
): AsyncGenerator<Row[], void, undefined> {
  let { from, to } = range;
  for (let limit = Math.min(pageRows, FIRST_PAGE_ROWS); ;) {
    const page = await reader.scan({ from, to }, { ...options, limit, maxBytes: pageBytes });
    if (page.length === 0) return;
    if (options.reverse) to = page.at(-1)!.key;
    else from = keyAfter(page.at(-1)!.key);
    // A scan discards the rows that it has fetched beyond `maxBytes`, so request only as many as are likely to fit.
    const bytes = page.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    limit = Math.min(pageRows, Math.ceil(page.length * Math.min(MAX_GROWTH_FACTOR, pageBytes / bytes)));
    yield page;
  }
}
