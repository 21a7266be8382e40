/** A model of the store's `Engine` on a simulated disk. It passes the same conformance suite as RocksDB. */
import { DataDamaged } from '../../../node/data-directory/errors.ts';
import type {
  Engine,
  EngineOperation,
  EngineReader,
  EngineSnapshot,
  KeyRange,
  Row,
  ScanOptions,
} from '../../../node/store/engine/engine.ts';
import { pagesByScans } from '../../../node/store/testing/pages-by-scans.ts';
import type { Directory, SimulatedDisk } from './disk.ts';
import type { Life } from './life.ts';
import { ModelRows, type OrderedRows, text } from './model-rows.ts';

/**
 * Opens the engine in a directory, creating both if needed. As with RocksDB's lock file, it can be open only once at a
 * time.
 *
 * @param isHashed see `OrderedRows.hash`
 * @param maxPageBytes lowers the byte limit of every iteration that has one
 */
export async function openModelEngine(
  disk: SimulatedDisk,
  life: Life,
  path: string,
  isHashed: (key: string) => boolean = () => true,
  maxPageBytes: number = Number.POSITIVE_INFINITY,
): Promise<Engine> {
  const rows = await disk.perform(life, 'engineOpen', path, () => open(disk.directoryAt(path), isHashed));
  let isOpen = true;
  const closed = (): Error => new Error(`the engine in ${path} is closed`);
  const perform = <T>(effect: () => T): Promise<T> => {
    if (!isOpen) return Promise.reject(closed());
    return disk.perform(life, 'engineRead', path, effect);
  };
  const verify: Verify = (names) => {
    if (rows.damagedKey !== null && names.includes(rows.damagedKey))
      throw new DataDamaged(path, 0, 'block checksum mismatch');
    return names;
  };
  let isWriting = false;
  return {
    ...reader(
      perform,
      () => rows.current,
      () => rows.share(),
      verify,
      maxPageBytes,
    ),
    write: async (batch) => {
      if (!isOpen) throw closed();
      if (isWriting) throw new Error('a second write started before the first one completed');
      isWriting = true;
      try {
        const copy = batch.map(copyOperation);
        await disk.perform(life, 'engineWrite', path, () => rows.write(copy));
      } finally {
        isWriting = false;
      }
    },
    snapshot: () => {
      if (!isOpen) throw closed();
      return snapshotOf(disk, life, path, rows.share(), verify, maxPageBytes);
    },
    flush: () => {
      if (!isOpen) return Promise.reject(closed());
      return disk.performSync(life, 'engineFlush', path, () => {
        const mark = rows.mark();
        return { finish: () => rows.flush(mark) };
      });
    },
    reclaim: () => perform(() => 0),
    sizeBytes: () => perform(() => rows.sizeBytes),
    close: async () => {
      if (!isOpen) return;
      await perform(() => {
        isOpen = false;
        rows.isOpen = false;
      });
    },
  };
}

function open(directory: Directory, isHashed: (key: string) => boolean): ModelRows {
  directory.rows ??= new ModelRows(isHashed);
  if (directory.rows.isOpen) throw new Error('the engine is open already');
  directory.rows.isOpen = true;
  return directory.rows;
}

/** Creates an engine snapshot over immutable rows. */
export function snapshotOf(
  disk: SimulatedDisk,
  life: Life,
  path: string,
  rows: OrderedRows,
  verify: Verify = (names) => names,
  maxPageBytes: number = Number.POSITIVE_INFINITY,
): EngineSnapshot {
  let isOpen = true;
  const perform = <T>(effect: () => T): Promise<T> => {
    if (!isOpen) return Promise.reject(new Error('the snapshot is closed'));
    return disk.perform(life, 'engineRead', path, effect);
  };
  return {
    ...reader(
      perform,
      () => rows,
      () => rows,
      verify,
      maxPageBytes,
    ),
    close: async () => {
      isOpen = false;
    },
  };
}

/** Returns the row keys, or throws if one of the rows is damaged. */
type Verify = (names: readonly string[]) => readonly string[];
type Perform = <T>(effect: () => T) => Promise<T>;

/** @param held returns an immutable view of the current rows */
function reader(
  perform: Perform,
  rows: () => OrderedRows,
  held: () => OrderedRows,
  verify: Verify,
  maxPageBytes: number,
): EngineReader {
  return {
    get: (key) => {
      const name = text(key);
      return perform(() => valueAt(rows(), verify([name])[0]!));
    },
    getMany: (keys) => {
      const names = keys.map(text);
      return perform(() => verify(names).map((name) => valueAt(rows(), name)));
    },
    scan: (range, options) => perform(() => scan(rows(), range, options, verify)),
    yieldTurn: () => perform(() => {}),
    pages: async function* (range, options) {
      const unmoving = held();
      const { pageBytes } = options;
      const limits = pageBytes === undefined ? options : { ...options, pageBytes: Math.min(pageBytes, maxPageBytes) };
      yield* pagesByScans((part, how) => perform(() => scan(unmoving, part, how, verify)), range, limits);
    },
  };
}

/** Returns a copy of a row's value, because the caller may modify it. */
function valueAt(rows: OrderedRows, name: string): Buffer | null {
  const value = rows.get(name);
  return value === undefined ? null : Buffer.from(value);
}

function scan(rows: OrderedRows, range: KeyRange, options: ScanOptions, verify: Verify): Row[] {
  const names = rows.keysIn(text(range.from), text(range.to));
  if (options.reverse) names.reverse();
  const page: Row[] = [];
  let bytes = 0;
  for (const name of verify(names.slice(0, options.limit))) {
    const value = rows.get(name)!;
    page.push({ key: Buffer.from(name, 'latin1'), value: options.keysOnly ? Buffer.alloc(0) : Buffer.from(value) });
    bytes += name.length + (options.keysOnly ? 0 : value.length);
    if (options.maxBytes !== undefined && bytes >= options.maxBytes) break;
  }
  return page;
}

function copyOperation(operation: EngineOperation): EngineOperation {
  if (operation.kind === 'Put')
    return { kind: 'Put', key: Buffer.from(operation.key), value: Buffer.from(operation.value) };
  if (operation.kind === 'Delete') return { kind: 'Delete', key: Buffer.from(operation.key) };
  return { kind: 'DeleteRange', from: Buffer.from(operation.from), to: Buffer.from(operation.to) };
}
