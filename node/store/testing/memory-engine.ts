/**
 * An in-memory engine for store tests: a sorted list of rows (key-value pairs), whose snapshots are copies of the list.
 * A snapshot passes its list to the engine's read methods, so a test that replaces one of them sees every read.
 */
import type {
  Engine,
  EngineOperation,
  EngineSnapshot,
  KeyRange,
  PageOptions,
  Row,
  ScanOptions,
} from '../engine/engine.ts';
import { partitionPoint } from '../keys/partition-point.ts';
import { pagesByScans } from './pages-by-scans.ts';

export class MemoryEngine implements Engine {
  /** The sorted rows. Each write replaces the list instead of modifying it, because snapshots share it. */
  #rows: readonly Row[] = [];
  #isWriting = false;
  #isClosed = false;
  openSnapshots = 0;
  /** Called before a write takes effect, so that a test can observe the state during the write. */
  beforeWrite: () => Promise<void> = async () => {};

  get rows(): readonly Row[] {
    return this.#rows;
  }

  async get(key: Uint8Array, rows: readonly Row[] = this.#rows): Promise<Buffer | null> {
    this.#assertOpen();
    return getFrom(rows, key);
  }

  async getMany(keys: readonly Uint8Array[], rows: readonly Row[] = this.#rows): Promise<(Buffer | null)[]> {
    this.#assertOpen();
    return keys.map((key) => getFrom(rows, key));
  }

  async scan(range: KeyRange, options: ScanOptions, rows: readonly Row[] = this.#rows): Promise<Row[]> {
    this.#assertOpen();
    return scanIn(rows, range, options);
  }

  async yieldTurn(): Promise<void> {}

  async *pages(
    range: KeyRange,
    options: PageOptions,
    snapshot?: readonly Row[],
  ): AsyncGenerator<Row[], void, undefined> {
    this.#assertOpen();
    const rows = snapshot ?? this.#rows;
    yield* pagesByScans(async (part, how) => scanIn(rows, part, how), range, options);
  }

  async write(batch: readonly EngineOperation[]): Promise<void> {
    if (this.#isWriting) throw new Error('a write started while another was in progress');
    this.#isWriting = true;
    await this.beforeWrite();
    const changed = new Map<string, Row | null>();
    let rows = this.#rows;
    for (const operation of batch) {
      if (operation.kind === 'DeleteRange') {
        rows = merged(rows, changed).filter(({ key }) => !isWithin(key, operation));
        changed.clear();
        continue;
      }
      const key = Buffer.from(operation.key);
      const row = operation.kind === 'Put' ? { key, value: Buffer.from(operation.value) } : null;
      changed.set(key.toString('latin1'), row);
    }
    this.#rows = merged(rows, changed);
    this.#isWriting = false;
  }

  snapshot(): EngineSnapshot {
    this.#assertOpen();
    const rows = this.#rows;
    this.openSnapshots += 1;
    return {
      get: (key) => this.get(key, rows),
      getMany: (keys) => this.getMany(keys, rows),
      scan: (range, options) => this.scan(range, options, rows),
      yieldTurn: () => this.yieldTurn(),
      pages: (range, options) => this.pages(range, options, rows),
      close: async () => {
        this.openSnapshots -= 1;
      },
    };
  }

  async flush(): Promise<void> {}

  async reclaim(): Promise<number> {
    return 0;
  }

  async sizeBytes(): Promise<number> {
    return this.#rows.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
  }

  /** Throws once the engine is closed, as the real engine does. */
  #assertOpen(): void {
    if (this.#isClosed) throw new Error('the engine is closed');
  }
}

function merged(rows: readonly Row[], changed: ReadonlyMap<string, Row | null>): Row[] {
  const kept = rows.filter(({ key }) => !changed.has(key.toString('latin1')));
  for (const row of changed.values()) {
    if (row !== null) kept.push(row);
  }
  return kept.sort((a, b) => a.key.compare(b.key));
}

function getFrom(rows: readonly Row[], key: Uint8Array): Buffer | null {
  const row = rows[firstAtOrAfter(rows, key)];
  return row?.key.equals(key) ? Buffer.from(row.value) : null;
}

function scanIn(rows: readonly Row[], range: KeyRange, options: ScanOptions): Row[] {
  const found = rows.slice(firstAtOrAfter(rows, range.from), firstAtOrAfter(rows, range.to));
  if (options.reverse) found.reverse();
  const page: Row[] = [];
  let sizeBytes = 0;
  for (const { key, value } of found) {
    if (page.length >= options.limit || sizeBytes >= (options.maxBytes ?? Number.POSITIVE_INFINITY)) break;
    const row = { key: Buffer.from(key), value: options.keysOnly ? Buffer.alloc(0) : Buffer.from(value) };
    page.push(row);
    sizeBytes += row.key.length + row.value.length;
  }
  return page;
}

function firstAtOrAfter(rows: readonly Row[], key: Uint8Array): number {
  return partitionPoint(rows, (row) => row.key.compare(key) < 0);
}

function isWithin(key: Buffer, { from, to }: KeyRange): boolean {
  return key.compare(from) >= 0 && key.compare(to) < 0;
}
