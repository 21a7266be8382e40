/**
 * Creates files and directories atomically. They are built under a temporary name, which is removed after a failure or
 * a signal, so that a partial result is never used and never blocks a retry.
 */
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { access, mkdir, constants as mode, open, rename, writeFile } from 'node:fs/promises';
import { constants } from 'node:os';
import { dirname, resolve } from 'node:path';
import { UserError } from '../text/user-error.ts';
import { syncFile } from './sync-file.ts';

/** Creates or replaces a file. After a crash, it has either the old or the new content. */
export function writeAtomically(path: string, content: string | Uint8Array, permissions = 0o666): Promise<void> {
  return createAtomically(path, (unfinished) => writeFile(unfinished, content, { mode: permissions, flush: true }));
}

/**
 * @param path the path to create; the result is durable once the call succeeds
 * @param make a function that creates the file or directory at the temporary path
 */
export async function createAtomically<T>(path: string, make: (unfinished: string) => Promise<T>): Promise<T> {
  const target = resolve(path);
  const directory = dirname(target);
  await prepareDirectory(directory);
  return withTemporary(`${target}.unfinished`, async (unfinished) => {
    const result = await make(unfinished);
    await rename(unfinished, target);
    await syncDirectory(directory);
    return result;
  });
}

async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory, 'r');
  try {
    await syncFile(handle);
  } finally {
    await handle.close();
  }
}

/** Creates a directory and its parents, and syncs each new entry, so that a power loss cannot remove the result. */
async function makeDirectory(directory: string): Promise<void> {
  const first = await mkdir(directory, { recursive: true });
  if (first === undefined) return;
  for (let made = directory; made.length >= first.length; made = dirname(made)) {
    await syncDirectory(dirname(made)).catch((error: NodeJS.ErrnoException) => {
      // A parent can be writable but not readable, and then cannot be synced.
      if (error.code !== 'EACCES') throw error;
    });
  }
}

/** Checks the parent directory early, because a later error would name the temporary file. */
async function prepareDirectory(directory: string): Promise<void> {
  try {
    await makeDirectory(directory);
    await access(directory, mode.W_OK);
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (['EEXIST', 'ENOTDIR'].includes(code)) {
      throw new UserError(`cannot create the directory ${directory} because a file is in the way: choose another path`);
    }
    if (['EACCES', 'EPERM'].includes(code)) {
      throw new UserError(
        `no permission to write to the directory ${directory}: choose another directory, or fix its permissions`,
      );
    }
    throw error;
  }
}

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * Calls `use` with a temporary path, and always removes that path afterwards.
 * @param exitSignals the signals that end the process at once. Leave out those that the caller handles.
 */
export async function withTemporary<T>(
  prefix: string,
  use: (path: string) => Promise<T>,
  exitSignals: readonly NodeJS.Signals[] = SIGNALS,
): Promise<T> {
  const path = `${prefix}-${randomBytes(4).toString('hex')}`;
  const remove = (): void => rmSync(path, { recursive: true, force: true, maxRetries: 3 });
  const end = (signal: NodeJS.Signals): never => process.exit(128 + constants.signals[signal]);
  // `process.exit` skips `finally`. A closed standard output also calls it.
  process.on('exit', remove);
  for (const signal of exitSignals) process.on(signal, end);
  try {
    return await use(path);
  } finally {
    remove();
    process.off('exit', remove);
    for (const signal of exitSignals) process.off(signal, end);
  }
}
