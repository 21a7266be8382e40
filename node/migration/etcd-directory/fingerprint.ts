/** Fingerprints etcd's files when they are imported, so that a later start can cheaply detect changes to them. */
import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import { systemDisk } from '../../data-directory/system-disk.ts';
import { digestBackend, withBuckets } from './backend.ts';
import type { EtcdFiles } from './source.ts';
import type { Wal } from './wal.ts';
import type { Segment } from './wal-records.ts';

export type Fingerprint = {
  readonly lastRecord: Wal['lastRecord'];
  readonly walTail: string;
  /** Changes with every write to the database file. */
  readonly databaseStamp: string;
  /** The result of `digestBackend`, in hexadecimal. */
  readonly databaseSha256: string;
};

const SAMPLE_BYTES = 4096;

export async function fingerprintOf(files: EtcdFiles, wal: Wal, databaseSha256: Buffer): Promise<Fingerprint> {
  return {
    lastRecord: wal.lastRecord,
    walTail: await hashWalTail(wal.segments.at(-1)!, wal.lastRecord),
    databaseStamp: await stampOf(files.database!),
    databaseSha256: databaseSha256.toString('hex'),
  };
}

function stampOf(database: string): Promise<string> {
  return withBuckets(database, async (_, { transaction, rootPage, pageCount }) =>
    [transaction, rootPage, pageCount].join('-'),
  );
}

/**
 * Hashes two samples of the WAL:
 * - The start of the last record. Its checksum covers the whole log.
 * - The bytes after that record. They change if etcd runs again, because etcd appends a record for every election.
 */
async function hashWalTail({ path }: Segment, { start, end }: Wal['lastRecord']): Promise<string> {
  const file = await systemDisk.open(path, 'read');
  try {
    const hash = createHash('sha256').update(basename(path));
    for (const position of [start, end]) hash.update(await file.read(position, SAMPLE_BYTES));
    return hash.digest('hex');
  } finally {
    await file.close();
  }
}

/**
 * Compares etcd's files with the fingerprint, ignoring deleted files. Reads only a few pages, unless a tool such as
 * `etcdutl defrag` has rewritten the database.
 */
export async function isUnchanged(files: EtcdFiles, known: Fingerprint, signal: AbortSignal): Promise<boolean> {
  const last = files.segments.at(-1);
  if (last !== undefined && (await hashWalTail(last, known.lastRecord)) !== known.walTail) return false;
  if (files.database === null) return true;
  if ((await stampOf(files.database)) === known.databaseStamp) return true;
  return (await digestBackend(files.database, signal)).sha256.toString('hex') === known.databaseSha256;
}
