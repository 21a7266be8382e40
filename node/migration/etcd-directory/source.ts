/** Finds and opens the data that etcd left in a data directory. Nothing here writes to etcd's files. */
import { statSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type Backend, readBackend } from './backend.ts';
import { ImportRefused, REPLACE_OR_RESTORE } from './import-refused.ts';
import { appliedMembership } from './members.ts';
import { mayUseV2Membership, readV2Membership, snapFileOf } from './v2-membership.ts';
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
  if (files === null || !isEtcdRunning(files)) return files;
  throw new ImportRefused(`etcd is running and has locked ${files.segments.at(-1)!.path}. Stop etcd first`);
}

export const isEtcdRunning = ({ segments }: EtcdFiles): boolean =>
  segments.length > 0 && isLockedByEtcd(segments.at(-1)!.path);

/** Like `findEtcdFiles`, but etcd may be running. */
export async function listEtcdFiles(
  dataDirectory: string,
  customWalDirectory: string | null,
): Promise<EtcdFiles | null> {
  const snapDirectory = join(dataDirectory, 'member', 'snap');
  const walDirectory = customWalDirectory ?? join(dataDirectory, 'member', 'wal');
  await assertNothingInFence(join(snapDirectory, 'db'));
  const database = existingFile(join(snapDirectory, 'db')) ?? existingFile(join(snapDirectory, FENCED_DATABASE_NAME));
  const segments = await listSegments(walDirectory);
  return database === null && segments.length === 0 ? null : { snapDirectory, walDirectory, database, segments };
}

/** At the fence, `cp BACKUP member/snap/db` succeeds without replacing anything. That must not pass for a restore. */
async function assertNothingInFence(fence: string): Promise<void> {
  if (statSync(fence, { throwIfNoEntry: false })?.isDirectory() !== true) return;
  const name = (await readdir(fence)).find((one) => !one.startsWith('.'));
  if (name === undefined) return;
  throw new ImportRefused(
    `${join(fence, name)} was copied or moved into the fence, a directory that takes the place of etcd's database, ` +
      `so it has no effect. To keep Quorate's data, move that file out of ${fence}. To restore a backup, replace ` +
      'the data directory with the result of "etcdutl snapshot restore", which loses the later writes',
  );
}

/** Returns the database's path. @throws ImportRefused unless there are both a database and a WAL */
function completeDatabase(files: EtcdFiles): string {
  const { snapDirectory, walDirectory, database, segments } = files;
  if (database === null) {
    throw new ImportRefused(
      `${walDirectory} holds a write-ahead log, but ${join(snapDirectory, 'db')} does not exist. Check --data-dir. ` +
        `To discard this member's data and start empty, move ${walDirectory} elsewhere`,
    );
  }
  if (segments.length === 0) {
    throw new ImportRefused(
      `${database} exists, but ${walDirectory} holds no write-ahead log, so the latest writes may be missing. ` +
        'If etcd ran with --wal-dir, pass the same flag. To start a separate cluster from the database alone, run ' +
        `"etcdutl snapshot restore --skip-hash-check" on it. To discard this member's data and start empty, move ` +
        `${dirname(snapDirectory)} elsewhere`,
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
  await assertBelongTogether(files, stored, wal);
  const backend = await newestBackend(files.snapDirectory, stored, wal.snapshot?.index ?? 0);
  const membership = (await readV2Membership(files.snapDirectory, backend, wal)) ?? backend.membership;
  return { backend: { ...backend, membership }, wal };
}

/** Neither file names the other, and replaying a WAL over another database would silently change its keys. */
async function assertBelongTogether(files: EtcdFiles, backend: Backend, wal: Wal): Promise<void> {
  const { path, consistentIndex, consistentTerm, clusterVersion, membership } = backend;
  const refusal = (why: string): ImportRefused =>
    new ImportRefused(`the write-ahead log in ${files.walDirectory} does not belong to ${path}: ${why}`);
  // Only a restore writes a snapshot in term 1. The database stays at its index until etcd runs.
  if (existingFile(snapFileOf(files.snapDirectory, { term: 1, index: consistentIndex })) !== null) {
    const restoredDirectory = join(dirname(files.snapDirectory), 'wal');
    const segments = await listSegments(restoredDirectory);
    const isUnused = segments.length > 0 && (await scanWal(segments, 0)).lastIndex === consistentIndex;
    if ((wal.snapshot?.index ?? 0) < consistentIndex || (isUnused && wal.lastIndex > consistentIndex)) {
      const remedy = isUnused ? `put ${restoredDirectory} in its place` : 'repeat the restore with the same --wal-dir';
      throw refusal(
        `the database was restored from a backup, but this log was not. Move the log elsewhere, and ${remedy}`,
      );
    }
  }
  // A restore by etcd 3.4 leaves the old members in the database, which etcd ignores before 3.6.
  if (consistentTerm !== 1 && wal.snapshot?.index !== 0 && mayUseV2Membership(clusterVersion)) return;
  const storedIds = [...membership.members.map(({ id }) => id), ...membership.removedIds];
  const loggedIds = appliedMembership(membership, consistentIndex, wal).members.map(({ id }) => id);
  if (
    storedIds.length > 0 &&
    loggedIds.length > 0 &&
    ![wal.memberId, ...loggedIds].some((id) => storedIds.includes(id))
  )
    throw refusal('they have no member in common. Check --data-dir and --wal-dir');
}

async function newestBackend(snapDirectory: string, backend: Backend, snapshotIndex: number): Promise<Backend> {
  if (snapshotIndex <= backend.consistentIndex) return backend;
  // etcd received a snapshot from its leader, and stopped before the snapshot replaced the database.
  const received = join(snapDirectory, `${snapshotIndex.toString(16).padStart(16, '0')}.snap.db`);
  if (existingFile(received) === null) {
    throw new ImportRefused(
      `${backend.path} ends at index ${backend.consistentIndex}, before the snapshot at index ${snapshotIndex}, ` +
        `and ${received} does not exist. Check --wal-dir. ${REPLACE_OR_RESTORE}`,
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
  const { snapshot, confChanges, publications, v2Writes, lastIndex, lastTerm } = wal;
  return { ...tail, snapshot, confChanges, publications, v2Writes, lastIndex, lastTerm };
}

/** Unlike `existsSync`, this throws if a directory is unreadable, which must not be mistaken for an empty one. */
export function existingFile(path: string): string | null {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true ? path : null;
}

const SQLITE_BUSY = 5;

/**
 * Detects a running etcd by the write lock that it holds on its last WAL segment. Node has no API for file locks, so
 * this code opens the segment with SQLite. SQLite requests a read lock before it reads a file, and reports SQLITE_BUSY
 * if etcd holds its lock. This works across containers that share a volume.
 *
 * Returns false where the lock is invisible, for example on a file system without locks. Never writes.
 */
function isLockedByEtcd(segment: string): boolean {
  try {
    using database = new DatabaseSync(segment, { readOnly: true });
    database.exec('PRAGMA schema_version');
    return false;
  } catch (error) {
    return (error as { errcode?: number }).errcode === SQLITE_BUSY;
  }
}
