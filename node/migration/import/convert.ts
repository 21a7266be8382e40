/** Converts etcd's database and the WAL entries that follow it into a staged state. It only reads etcd's files. */
import { randomBytes } from 'node:crypto';
import { randomTokenKey } from '../../store/cluster/index.ts';
import { type Engine, putAuth, readAuth } from '../../store/engine/index.ts';
import { type Backend, withBuckets } from '../etcd-directory/backend.ts';
import { type Replayed, replay } from '../etcd-directory/replay.ts';
import { readEntries, type Wal } from '../etcd-directory/wal.ts';
import { loadEtcdDatabase } from '../snapshot-file/load-database.ts';
import { assertNotCorrupt } from './inspect.ts';
import type { ImportOptions } from './options.ts';

export type ConversionSource = {
  readonly backend: Backend;
  readonly sha256: Buffer;
  readonly wal: Wal;
  readonly lastIndex: number;
};

/** Fields for the log. */
type Progress = { readonly phase: string } & Readonly<Record<string, string | number>>;

const PROGRESS_INTERVAL_MS = 5000;

/** @throws ImportRefused, SnapshotDamaged, MalformedMessage */
export async function convertInto(engine: Engine, source: ConversionSource, options: ImportOptions): Promise<Replayed> {
  const { backend, wal, lastIndex } = source;
  const { signal, log } = options;
  let progress: Progress = { phase: 'converting the database' };
  const timer = setInterval(() => log('info', 'etcd_import_progress', progress), PROGRESS_INTERVAL_MS);
  try {
    await convertDatabase(engine, source, options, (bytes) => {
      progress = { ...progress, bytes };
    });
    progress = { phase: 'replaying the write-ahead log', entries: lastIndex - backend.consistentIndex };
    log('info', 'etcd_import_progress', progress);
    await engine.write([putAuth({ ...(await readAuth(engine)), tokenKey: randomTokenKey(randomBytes) })]);
    const entries = readEntries(wal, backend.consistentIndex, lastIndex);
    const minLeaseTtlSeconds = Math.ceil((1.5 * options.electionTimeoutMs) / 1000);
    const replayed = await replay(engine, entries, { backend, minLeaseTtlSeconds, signal });
    assertNotCorrupt(replayed.alarms);
    // A full disk must show before the fence.
    await engine.flush();
    return replayed;
  } finally {
    clearInterval(timer);
  }
}

/** Writes the backend's data into the empty engine, and keeps its revisions. */
async function convertDatabase(
  engine: Engine,
  { backend, sha256 }: ConversionSource,
  { signal, log }: ImportOptions,
  onProgress: (loadedBytes: number) => void,
): Promise<void> {
  const { moved } = await withBuckets(backend.path, (buckets) =>
    loadEtcdDatabase({ buckets, sha256 }, engine, { keepsRevisions: true, omitsValues: false, signal, onProgress }),
  );
  if (moved.keysOfGoneLeases > 0) log('warn', 'etcd_keys_imported_without_lease', { keys: moved.keysOfGoneLeases });
}
