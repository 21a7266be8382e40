/** Writes the keys, history, leases, users and roles of an etcd database into an empty engine, in a single pass. */
import type { SnapshotHeader } from '../../data-directory/types.ts';
import {
  type Engine,
  encodeLease,
  keepRevisionsRow,
  leaseKey,
  putApplied,
  putAuth,
  putCluster,
  SPARSE_INDEX_FORMAT,
} from '../../store/engine/index.ts';
import type { Entry } from './bolt-pages.ts';
import type { BoltReader } from './bolt-reader.ts';
import { decodeEtcdEvent, type EtcdEvent } from './etcd-events.ts';
import { readHeader } from './etcd-header.ts';
import { decodeEtcdLease } from './etcd-leases.ts';
import type { EtcdSnapshot } from './etcd-snapshot.ts';
import { readUsers } from './etcd-users.ts';
import { EventLoader, type LoaderOptions } from './event-loader.ts';

export type ConversionSummary = {
  readonly revision: number;
  readonly keyCount: number;
  readonly leaseCount: number;
  readonly userCount: number;
  /** The number of keys whose lease was missing or had a negative ID. They are kept without a lease. */
  readonly keysOfGoneLeases: number;
  readonly largestValueBytes: number;
};

export type LoadOptions = Pick<LoaderOptions, 'omitsValues'> & {
  /** Whether the new cluster keeps etcd's revisions and history, without a revision bump. */
  readonly keepsRevisions: boolean;
  /** Cancels the conversion, which can take minutes for a large database. */
  readonly signal?: AbortSignal;
  /** Receives the size of the events that have been loaded so far. */
  readonly onProgress?: (loadedBytes: number) => void;
};

type Batch = { readonly events: readonly EtcdEvent[]; readonly bytes: number };

/** The data format of the converted rows and of the new cluster. */
const CLUSTER_FORMAT = SPARSE_INDEX_FORMAT;
const BATCH_EVENTS = 1000;
const BATCH_BYTES = 1 << 20;
const MAX_DEFERRED_BYTES = 32 << 20;

/** The caller flushes the engine, or discards it after an error. @throws SnapshotDamaged, MalformedMessage */
export async function loadEtcdDatabase(
  snapshot: EtcdSnapshot,
  engine: Engine,
  options: LoadOptions,
): Promise<{ readonly header: SnapshotHeader; readonly moved: ConversionSummary }> {
  const { buckets } = snapshot;
  const { keepsRevisions, omitsValues } = options;
  const loader = new EventLoader(engine, { format: CLUSTER_FORMAT, omitsValues, maxDeferredBytes: MAX_DEFERRED_BYTES });
  await loadEvents(buckets, loader, options);
  const leaseCount = await loadLeases(buckets, engine);
  const keysOfGoneLeases = await loader.detachFromGoneLeases();
  const auth = await readUsers(snapshot);
  const { keyCount, largestValueBytes, lastRevision } = loader;
  const { header, compactedRevision } = await readHeader(snapshot, lastRevision);
  const none = { keys: 0, sizeBytes: 0 };
  const counts = { timeMs: 0, keyCount, leaseCount, generation: 0, storedResults: [none, none] } as const;
  await engine.write([
    putApplied({ ...header, compactedRevision, ...counts }),
    putCluster({ ...header, format: CLUSTER_FORMAT }),
    putAuth(auth),
    ...(keepsRevisions ? [keepRevisionsRow()] : []),
  ]);
  const { revision } = header;
  const userCount = auth.users.length;
  return { header, moved: { revision, keyCount, leaseCount, userCount, keysOfGoneLeases, largestValueBytes } };
}

/** Reads and decodes the next batch while RocksDB writes the current one. */
async function loadEvents(
  buckets: BoltReader,
  loader: EventLoader,
  { signal, onProgress }: LoadOptions,
): Promise<void> {
  const batches = batchesOf(buckets.bucket('key'));
  let loadedBytes = 0;
  for (let batch = await batches.next(); batch.done !== true;) {
    signal?.throwIfAborted();
    const loading = loader.load(batch.value.events);
    const reading = batches.next();
    // After an error, the caller closes the engine and the file, so neither may still be in use.
    await Promise.allSettled([loading, reading]);
    await loading;
    loadedBytes += batch.value.bytes;
    onProgress?.(loadedBytes);
    batch = await reading;
  }
}

async function* batchesOf(pages: AsyncIterable<readonly Entry[]>): AsyncGenerator<Batch, void, undefined> {
  let events: EtcdEvent[] = [];
  let bytes = 0;
  for await (const page of pages) {
    for (const entry of page) {
      events.push(decodeEtcdEvent(entry));
      bytes += entry.key.length + entry.value.length;
    }
    if (events.length < BATCH_EVENTS && bytes < BATCH_BYTES) continue;
    yield { events, bytes };
    events = [];
    bytes = 0;
  }
  yield { events, bytes };
}

async function loadLeases(buckets: BoltReader, engine: Engine): Promise<number> {
  let leaseCount = 0;
  for await (const page of buckets.bucket('lease')) {
    // Skip leases with negative IDs, which etcd allows and Quorate cannot represent.
    const leases = page.map(decodeEtcdLease).filter(({ id }) => id > 0n);
    await engine.write(leases.map((lease) => ({ kind: 'Put', key: leaseKey(lease.id), value: encodeLease(lease) })));
    leaseCount += leases.length;
  }
  return leaseCount;
}
