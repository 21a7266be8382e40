import { mkdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withTemporary } from '../../platform/process/atomic-files.ts';

/** Calls `use` with an empty directory in TMPDIR, and removes it afterwards. */
export function inScratchDirectory<T>(use: (directory: string) => Promise<T>): Promise<T> {
  return withTemporary(join(tmpdir(), 'quorate-backup'), async (directory) => {
    await mkdir(directory, { mode: 0o700 });
    return use(directory);
  });
}
