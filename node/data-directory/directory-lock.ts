/**
 * Prevents two processes from using one data directory. It takes a kernel file lock through Node's built-in SQLite. The
 * lock is released however the process dies, and works across containers that share a volume. A PID file would do
 * neither, because PIDs are reused and are per container. An abstract socket would not work across network namespaces.
 * The lock file stays empty.
 */
import { mkdir, open, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { DataDirectoryInUse } from './errors.ts';

export type DirectoryLock = {
  release(): Promise<void>;
};

/**
 * Locks a data directory, creating it if needed.
 *
 * @throws DataDirectoryInUse, or a system error if the directory is unusable
 */
export async function lockDataDirectory(directory: string): Promise<DirectoryLock> {
  await makeDirectory(directory);
  const path = join(directory, 'lock');
  let database: DatabaseSync | null = null;
  try {
    database = new DatabaseSync(path);
    database.exec('BEGIN EXCLUSIVE');
  } catch (error) {
    database?.close();
    const { errcode } = error as { errcode?: number };
    if (errcode === SQLITE_BUSY) throw new DataDirectoryInUse(directory);
    // If the directory is read-only or owned by another user, SQLite reports only that it cannot open a file. Open the
    // file directly to get the system error.
    await (await open(path, 'a')).close();
    // The disk is full or failing. SQLite's error does not name the file.
    const code = errcode === SQLITE_FULL ? 'ENOSPC' : 'EIO';
    throw Object.assign(new Error(`cannot lock ${path}: ${(error as Error).message}`), { syscall: 'fcntl', code });
  }
  held.add(database);
  const release = async (): Promise<void> => {
    if (held.delete(database)) database.close();
  };
  return { release };
}

/** Keeps held locks reachable, so that garbage collection cannot release one. */
const held = new Set<DatabaseSync>();

const SQLITE_BUSY = 5;
const SQLITE_FULL = 13;

/**
 * Creates a directory and its parents, accessible only to this user. Node's recursive mkdir loops forever where it
 * cannot create a directory, such as under /proc.
 */
async function makeDirectory(directory: string): Promise<void> {
  const mode = 0o700;
  try {
    await mkdir(directory, { mode }).catch(async (error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT' || dirname(directory) === directory) throw error;
      await makeDirectory(dirname(directory));
      await mkdir(directory, { mode });
    });
  } catch (error) {
    const present = await stat(directory).catch(() => null);
    if (!present?.isDirectory()) throw error;
  }
}
