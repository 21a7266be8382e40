/** Scratch files hold the store in plain text, so they are private, and the next command removes a killed one's. */
import { lstat, mkdir, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lockDataDirectory } from '../../node/data-directory/directory-lock.ts';
import { withTemporary } from '../../platform/process/atomic-files.ts';

const PREFIX = 'quorate-scratch';
/** The subdirectory with the files. It appears only after its owner holds the lock on the parent. */
const FILES = 'files';

/** Calls `use` with an empty directory in TMPDIR, and removes it afterwards. See `withTemporary` for the signals. */
export async function inScratchDirectory<T>(
  use: (directory: string) => Promise<T>,
  exitSignals?: readonly NodeJS.Signals[],
): Promise<T> {
  // A shared TMPDIR may be writable but not listable.
  for (const name of await readdir(tmpdir()).catch(() => [])) {
    // The directory may be in use, or disappear meanwhile. Neither concerns this command.
    if (name.startsWith(`${PREFIX}-`)) await removeAbandoned(join(tmpdir(), name)).catch(() => undefined);
  }
  return withTemporary(
    join(tmpdir(), PREFIX),
    async (directory) => {
      await mkdir(directory, { mode: 0o700 });
      return whileLocked(directory, async () => {
        await mkdir(join(directory, FILES));
        return use(join(directory, FILES));
      });
    },
    exitSignals,
  );
}

async function removeAbandoned(directory: string): Promise<void> {
  const status = await lstat(directory);
  if (!status.isDirectory() || status.uid !== process.geteuid?.()) return;
  if (!(await readdir(directory)).includes(FILES)) return;
  await whileLocked(directory, () => rm(directory, { recursive: true, force: true }));
}

/** The kernel releases the lock of a killed process, also in another container that shares TMPDIR. */
async function whileLocked<T>(directory: string, use: () => Promise<T>): Promise<T> {
  const lock = await lockDataDirectory(directory);
  return use().finally(lock.release);
}
