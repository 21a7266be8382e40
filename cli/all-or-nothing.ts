/**
 * Makes files and folders that take a while. Half of one must not be taken for the whole, nor stand in the way of the
 * next try: so it is made under another name, and removed when the work has failed or a signal has ended it.
 */
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { access, mkdir, constants as mode, open, rename } from 'node:fs/promises';
import { constants } from 'node:os';
import { dirname, resolve } from 'node:path';
import { syncFile } from '../node/storage/sync-file.ts';
import { UserError } from './user-error.ts';

/**
 * @param path does not exist yet; it does, durably, once this resolves
 * @param make makes the file or folder under the name that it is given
 */
export async function makeWhole<T>(path: string, make: (unfinished: string) => Promise<T>): Promise<T> {
  const target = resolve(path);
  const directory = dirname(target);
  await prepareDirectory(directory);
  return withTemporary(`${target}.unfinished`, async (unfinished) => {
    const result = await make(unfinished);
    await rename(unfinished, target);
    const handle = await open(directory, 'r');
    try {
      await syncFile(handle);
    } finally {
      await handle.close();
    }
    return result;
  });
}

/** An error that came later would name the temporary file, of which the user knows nothing. */
async function prepareDirectory(directory: string): Promise<void> {
  try {
    await mkdir(directory, { recursive: true });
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
/** What removes each temporary file that there is: a signal ends the process at once, whichever of them hears it first. */
const removals = new Set<() => void>();

/** Runs `use` with a path. Whatever it makes there is removed when it is done, however that comes. */
export async function withTemporary<T>(prefix: string, use: (path: string) => Promise<T>): Promise<T> {
  const path = `${prefix}-${randomBytes(4).toString('hex')}`;
  const remove = (): void => rmSync(path, { recursive: true, force: true, maxRetries: 3 });
  const end = (signal: NodeJS.Signals): never => {
    for (const removeOne of removals) removeOne();
    process.exit(128 + constants.signals[signal]);
  };
  removals.add(remove);
  for (const signal of SIGNALS) process.on(signal, end);
  try {
    return await use(path);
  } finally {
    remove();
    removals.delete(remove);
    for (const signal of SIGNALS) process.off(signal, end);
  }
}
