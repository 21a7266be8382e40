/**
 * Converts an etcd snapshot to a Quorate snapshot, preserving keys, revisions, versions, history, leases, users and
 * roles. The output is deterministic, because each initial member converts the file itself and the results must match.
 *
 * A Quorate snapshot consists of rows, the key-value pairs that the store keeps in RocksDB. The conversion scans etcd's
 * history twice. The first scan builds all rows without values in a temporary store. The second fills in the values
 * while writing the snapshot, which works because both histories have the same order. Memory use is therefore constant,
 * and the disk holds only one extra copy of the values.
 */
import { createWriteStream } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { openRocksDbEngine } from '../../data-directory/rocksdb-engine.ts';
import { chunksOf } from '../../data-directory/snapshot-source.ts';
import { invariant } from '../../store/commands/index.ts';
import { type Engine, type EngineReader, historyKey, type Row, SMALL_ROWS_FROM } from '../../store/engine/index.ts';
import type { Entry } from './bolt-pages.ts';
import type { BoltReader } from './bolt-reader.ts';
import { decodeEtcdEvent } from './etcd-events.ts';
import { type EtcdSnapshot, withEtcdSnapshot } from './etcd-snapshot.ts';
import { type ConversionSummary, type LoadOptions, loadEtcdDatabase } from './load-database.ts';

export type ConversionOptions = Pick<LoadOptions, 'keepsRevisions' | 'signal'> & {
  /** A temporary directory, which must not exist. It is removed afterward. */
  readonly scratchDirectory: string;
};

const PAGE = { pageRows: 1000, hasSmallValues: true };

const FIRST_ROW = Buffer.alloc(0);
const FIRST_EVENT = historyKey(0, 0);
/** Sorts after every row key. */
const END = Buffer.from([0xff]);

/**
 * @param from a file created by `etcdctl snapshot save`
 * @param to the file to create, which must not exist. It is valid only if the conversion succeeds.
 * @throws SnapshotDamaged
 */
export function convertEtcdSnapshot(from: string, to: string, options: ConversionOptions): Promise<ConversionSummary> {
  return withEtcdSnapshot(from, (snapshot) => convertEtcdDatabase(snapshot, to, options));
}

function convertEtcdDatabase(
  snapshot: EtcdSnapshot,
  to: string,
  options: ConversionOptions,
): Promise<ConversionSummary> {
  return inScratchEngine(options.scratchDirectory, async (engine) => {
    const { header, moved } = await loadEtcdDatabase(snapshot, engine, { ...options, omitsValues: true });
    const chunks = chunksOf(header, rowsWithValues(engine, snapshot.buckets));
    const file = createWriteStream(to, { flags: 'wx', mode: 0o600, flush: true });
    await pipeline(chunks, file, { signal: options.signal });
    return moved;
  });
}

/** The directory is private, because it holds keys and password hashes and its parent is often world-readable. */
async function inScratchEngine<T>(directory: string, use: (engine: Engine) => Promise<T>): Promise<T> {
  await mkdir(directory, { mode: 0o700 });
  try {
    const engine = await openRocksDbEngine(directory);
    try {
      return await use(engine);
    } finally {
      await engine.close();
    }
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** Yields all rows in key order. Each history row gets its value from the corresponding etcd event. */
async function* rowsWithValues(engine: EngineReader, buckets: BoltReader): AsyncGenerator<readonly Row[]> {
  yield* engine.pages({ from: FIRST_ROW, to: FIRST_EVENT }, PAGE);
  const events = buckets.bucket('key');
  let page: readonly Entry[] = [];
  let next = 0;
  for await (const rows of engine.pages({ from: FIRST_EVENT, to: SMALL_ROWS_FROM }, PAGE)) {
    let whole: Row[] = [];
    for (const { key, value } of rows) {
      while (next === page.length) {
        // Hold at most one page of values at a time.
        yield whole;
        whole = [];
        const step = await events.next();
        invariant(step.done !== true, 'etcd has an event for each row of history');
        page = step.value;
        next = 0;
      }
      whole.push({ key, value: Buffer.concat([value, decodeEtcdEvent(page[next]!).item.value]) });
      next += 1;
    }
    yield whole;
  }
  yield* engine.pages({ from: SMALL_ROWS_FROM, to: END }, PAGE);
}
