/**
 * Keeps two processes out of one data folder. The lock is the kernel's own, on a file in the folder, taken through
 * SQLite, which Node brings along: it ends with its process however that dies, and holds between containers that share
 * a volume. A file with a process id would do neither (ids repeat, and every container counts its own), a socket in the
 * abstract namespace would not reach beyond one network namespace. The file stays empty: nothing is ever written to it.
 */
import { mkdir, open, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { DataDirectoryInUse } from './errors.ts';

export type DirectoryLock = {
  /** Lets the next process open the folder. */
  release(): Promise<void>;
};

/**
 * Locks a data folder, and makes it when it is absent.
 *
 * @throws DataDirectoryInUse, and an error of the system when the folder cannot be used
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
    if ((error as { errcode?: number }).errcode === SQLITE_BUSY) throw new DataDirectoryInUse(directory);
    // When a folder is read-only or another user's, SQLite says only that it cannot open a file. The system says why.
    await (await open(path, 'a')).close();
    // The disk is full or broken, which SQLite tells without a name.
    throw Object.assign(new Error(`cannot lock ${path}: ${(error as Error).message}`), { syscall: 'fcntl' });
  }
  held.add(database);
  const release = async (): Promise<void> => {
    if (held.delete(database)) database.close();
  };
  return { release };
}

/** Keeps the locks in memory: one that its owner forgets must not end with a garbage collection. */
const held = new Set<DatabaseSync>();

const SQLITE_BUSY = 5;

/**
 * Makes a folder and those above it, for this user alone. Node's own recursive mkdir tries for ever where it can make none, as
 * below /proc.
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
