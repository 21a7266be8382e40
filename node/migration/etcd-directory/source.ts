/** Finds and opens the data that etcd left in a data directory. Nothing here writes to etcd's files. */
import { statSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type Backend, readBackend } from './backend.ts';
import { ImportRefused } from './import-refused.ts';
import { isLockedByEtcd } from './running-etcd.ts';
import { readV2Membership } from './v2-membership.ts';
import { scanWal, type Wal } from './wal.ts';
import { listSegments, type Segment } from './wal-records.ts';

/** The name of etcd's database behind the fence (fence.ts). */
export const FENCED_DATABASE_NAME = 'db.before-quorate';

export type EtcdFiles = {
  readonly snapDirectory: string;
  readonly walDirectory: string;
  /** Null if the file does not exist. */
  readonly database: string | null;
  readonly segments: readonly Segment[];
};

/**
 * Returns null if there is neither a database nor a WAL.
 *
 * @throws ImportRefused if etcd is running on the files
 */
export async function findEtcdFiles(
  dataDirectory: string,
  customWalDirectory: string | null,
): Promise<EtcdFiles | null> {
  const files = await listEtcdFiles(dataDirectory, customWalDirectory);
  const last = files?.segments.at(-1);
  if (last !== undefined && isLockedByEtcd(last.path)) {
    throw new ImportRefused(`etcd is running and has locked ${last.path}. Stop etcd first`);
  }
  return files;
}

/** Like `findEtcdFiles`, but etcd may be running. */
export async function listEtcdFiles(
  dataDirectory: string,
  customWalDirectory: string | null,
): Promise<EtcdFiles | null> {
  const snapDirectory = join(dataDirectory, 'member', 'snap');
  const walDirectory = customWalDirectory ?? join(dataDirectory, 'member', 'wal');
  const database = existingFile(join(snapDirectory, 'db')) ?? existingFile(join(snapDirectory, FENCED_DATABASE_NAME));
  const segments = await listSegments(walDirectory);
  return database === null && segments.length === 0 ? null : { snapDirectory, walDirectory, database, segments };
}

/** Returns the database's path. @throws ImportRefused unless there are both a database and a WAL */
export function completeDatabase(files: EtcdFiles): string {
  const { snapDirectory, walDirectory, database, segments } = files;
  if (database === null) {
    throw new ImportRefused(
      `${walDirectory} holds a write-ahead log, but ${join(snapDirectory, 'db')} does not exist. Check --data-dir. ` +
        `To start without data, remove ${walDirectory} too`,
    );
  }
  if (segments.length === 0) {
    throw new ImportRefused(
      `${database} exists, but ${walDirectory} holds no write-ahead log, so the latest writes may be missing. ` +
        'If etcd ran with --wal-dir, pass the same flag. To use the database alone, run "etcdutl snapshot restore ' +
        `--skip-hash-check" on it. To start without data, remove ${dirname(snapDirectory)}`,
    );
  }
  return database;
}

/**
 * Chooses the backend that etcd would start from, and verifies the WAL that follows it.
 *
 * @throws ImportRefused, SnapshotDamaged, MalformedMessage
 */
export async function openEtcdData(files: EtcdFiles): Promise<{ readonly backend: Backend; readonly wal: Wal }> {
  const stored = await readBackend(completeDatabase(files));
  const wal = await scanSinceSnapshot(files, stored.consistentIndex);
  const backend = await newestBackend(files.snapDirectory, stored, wal.snapshot?.index ?? 0);
  const membership = (await readV2Membership(files.snapDirectory, backend, wal)) ?? backend.membership;
  return { backend: { ...backend, membership }, wal };
}

async function newestBackend(snapDirectory: string, backend: Backend, snapshotIndex: number): Promise<Backend> {
  if (snapshotIndex <= backend.consistentIndex) return backend;
  // etcd received a snapshot from its leader, and stopped before the snapshot replaced the database.
  const received = join(snapDirectory, `${snapshotIndex.toString(16).padStart(16, '0')}.snap.db`);
  if (existingFile(received) === null) {
    throw new ImportRefused(
      `${backend.path} ends at index ${backend.consistentIndex}, before the snapshot at index ${snapshotIndex}, ` +
        `and ${received} does not exist. Check --wal-dir, or restore a backup with "etcdutl snapshot restore"`,
    );
  }
  return readBackend(received);
}

/** Raft's configuration follows from the last snapshot, which can be several segments before the entries to replay. */
export async function scanSinceSnapshot(
  { segments, snapDirectory }: Pick<EtcdFiles, 'segments' | 'snapDirectory'>,
  consistentIndex: number,
): Promise<Wal> {
  const tail = await scanWal(segments, consistentIndex);
  const fileIndexes = (await readdir(snapDirectory))
    .map((name) => Number(`0x${/^[0-9a-f]{16}-([0-9a-f]{16})\.snap$/.exec(name)?.[1] ?? 0}`))
    .filter((index) => index <= consistentIndex);
  let wal = tail;
  // A crash can leave a snapshot file without its WAL record, so the file's index is only a first guess.
  for (const guess of [Math.max(0, ...fileIndexes), 0]) {
    const [first] = wal.segments;
    if (first === segments[0] || (wal.snapshot !== null && first!.firstIndex <= wal.snapshot.index + 1)) break;
    wal = await scanWal(segments, wal.snapshot?.index ?? guess);
  }
  const { snapshot, confChanges, publications, lastIndex, lastTerm } = wal;
  return { ...tail, snapshot, confChanges, publications, lastIndex, lastTerm };
}

/** Unlike `existsSync`, this throws if a directory is unreadable, which must not be mistaken for an empty one. */
export function existingFile(path: string): string | null {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true ? path : null;
}
