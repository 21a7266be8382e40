/**
 * Makes a snapshot of ours from one of etcd's: the same keys with their revisions, versions and history, leases, users and roles.
 * The same file always gives the same bytes, because founders compare what they begin with.
 *
 * It takes two walks through etcd's history, which is in the order in which ours is. The first one makes all rows but for the
 * values, in a store beside the file; the second one puts these in while the snapshot is written. So memory grows neither with keys
 * nor with values, and the disk holds values once more, not twice.
 */
import { createWriteStream } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { openRocksDbEngine } from '../../storage/rocksdb-engine.ts';
import { chunksOf } from '../../storage/snapshot-source.ts';
import type { SnapshotHeader } from '../../storage/types.ts';
import { putAuth } from '../../store/auth/state-codec.ts';
import type { Engine, EngineReader, Row } from '../../store/engine.ts';
import { invariant } from '../../store/errors.ts';
import { goingOn } from '../../store/initial-state.ts';
import { SPARSE_INDEX_FORMAT } from '../../store/rows/indexed-events.ts';
import { putApplied, putCluster } from '../../store/rows/meta.ts';
import { historyKey, leaseKey, SMALL_ROWS_FROM } from '../../store/rows/row-keys.ts';
import { encodeLease } from '../../store/rows/row-values.ts';
import type { Entry } from './bolt-pages.ts';
import type { BoltReader } from './bolt-reader.ts';
import { decodeEtcdEvent } from './etcd-events.ts';
import { readHeader } from './etcd-header.ts';
import { decodeEtcdLease } from './etcd-leases.ts';
import { type EtcdSnapshot, withEtcdSnapshot } from './etcd-snapshot.ts';
import { readUsers } from './etcd-users.ts';
import { EventLoader } from './event-loader.ts';

export type MovedIn = {
  readonly revision: number;
  readonly keyCount: number;
  readonly leaseCount: number;
  readonly userCount: number;
  /** Keys whose lease was gone, or had a negative id: they are kept, without one. */
  readonly keysOfGoneLeases: number;
  readonly largestValueBytes: number;
};

export type MoveOptions = {
  /** Whether the new cluster goes on with etcd's revisions: right where that etcd has ended. */
  readonly goesOn: boolean;
  /** Does not exist; is gone afterwards. */
  readonly scratchDirectory: string;
  /** Breaks it off: a large etcd takes minutes. */
  readonly signal?: AbortSignal;
};

/** The format of the cluster that begins with these rows, which is the one that they are written in. */
const CLUSTER_FORMAT = SPARSE_INDEX_FORMAT;
const BATCH_EVENTS = 1000;
const BATCH_BYTES = 4 << 20;
const PAGE = { pageRows: 1000, hasSmallValues: true };

const FIRST_ROW = Buffer.alloc(0);
const FIRST_EVENT = historyKey(0, 0);
/** No row begins with it. */
const END = Buffer.from([0xff]);

/**
 * @param from what `etcdctl snapshot save` has made
 * @param to does not exist; it is no good unless this resolves
 * @throws SnapshotDamaged
 */
export function convertEtcdSnapshot(from: string, to: string, options: MoveOptions): Promise<MovedIn> {
  return withEtcdSnapshot(from, (snapshot) =>
    inScratchEngine(options.scratchDirectory, async (engine) => {
      const { header, moved } = await loadState(snapshot, engine, options);
      const chunks = chunksOf(header, rowsWithValues(engine, snapshot.buckets));
      const file = createWriteStream(to, { flags: 'wx', mode: 0o600, flush: true });
      await pipeline(chunks, file, { signal: options.signal });
      return moved;
    }),
  );
}

/** Nobody else may look into the folder: it has keys and the hashes of passwords, and mostly lies where all may read. */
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

/** Makes all rows but for the values of history. */
async function loadState(
  snapshot: EtcdSnapshot,
  engine: Engine,
  { goesOn, signal }: MoveOptions,
): Promise<{ readonly header: SnapshotHeader; readonly moved: MovedIn }> {
  const { buckets } = snapshot;
  const loader = new EventLoader(engine, CLUSTER_FORMAT);
  for await (const batch of batchesOf(buckets.bucket('key'))) {
    signal?.throwIfAborted();
    await loader.load(batch.map(decodeEtcdEvent));
  }
  const leaseCount = await loadLeases(buckets, engine);
  const keysOfGoneLeases = await loader.detachFromGoneLeases();
  const auth = await readUsers(snapshot);
  const { keyCount, largestValueBytes, lastRevision } = loader;
  const { header, compactedRevision } = await readHeader(snapshot, lastRevision);
  const none = { keys: 0, sizeBytes: 0 };
  const counts = { timeMs: 0, keyCount, leaseCount, generation: 0, answers: [none, none] } as const;
  await engine.write([
    putApplied({ ...header, compactedRevision, ...counts }),
    putCluster({ ...header, format: CLUSTER_FORMAT }),
    putAuth(auth),
    ...(goesOn ? [goingOn()] : []),
  ]);
  const { revision } = header;
  const userCount = auth.users.length;
  return { header, moved: { revision, keyCount, leaseCount, userCount, keysOfGoneLeases, largestValueBytes } };
}

async function* batchesOf(pages: AsyncIterable<readonly Entry[]>): AsyncGenerator<readonly Entry[]> {
  let batch: Entry[] = [];
  let bytes = 0;
  for await (const page of pages) {
    for (const entry of page) {
      batch.push(entry);
      bytes += entry.value.length;
    }
    if (batch.length < BATCH_EVENTS && bytes < BATCH_BYTES) continue;
    yield batch;
    batch = [];
    bytes = 0;
  }
  yield batch;
}

async function loadLeases(buckets: BoltReader, engine: Engine): Promise<number> {
  let leaseCount = 0;
  for await (const page of buckets.bucket('lease')) {
    // etcd grants leases with negative ids, too. Here they cannot be, nor be named.
    const leases = page.map(decodeEtcdLease).filter(({ id }) => id > 0n);
    await engine.write(leases.map((lease) => ({ kind: 'Put', key: leaseKey(lease.id), value: encodeLease(lease) })));
    leaseCount += leases.length;
  }
  return leaseCount;
}

/** All rows in order of key: those of history get their values from etcd's, of which there is one for each. */
async function* rowsWithValues(engine: EngineReader, buckets: BoltReader): AsyncGenerator<readonly Row[]> {
  yield* engine.pages({ from: FIRST_ROW, to: FIRST_EVENT }, PAGE);
  const events = buckets.bucket('key');
  let page: readonly Entry[] = [];
  let next = 0;
  for await (const rows of engine.pages({ from: FIRST_EVENT, to: SMALL_ROWS_FROM }, PAGE)) {
    let whole: Row[] = [];
    for (const { key, value } of rows) {
      while (next === page.length) {
        // Not more than the values of a page are held at once.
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
