/**
 * Detects a running etcd by the write lock that it holds on its last WAL segment. Node has no API for file locks, so
 * this code opens the segment with SQLite. SQLite requests a read lock before it reads a file, and reports SQLITE_BUSY
 * if etcd holds its lock. This works across containers that share a volume.
 */
import { DatabaseSync } from 'node:sqlite';

const SQLITE_BUSY = 5;

/** Returns false where the lock is invisible, for example on a file system without locks. Never writes. */
export function isLockedByEtcd(segment: string): boolean {
  try {
    using database = new DatabaseSync(segment, { readOnly: true });
    database.exec('PRAGMA schema_version');
    return false;
  } catch (error) {
    return (error as { errcode?: number }).errcode === SQLITE_BUSY;
  }
}
