/** Limits the disk space of RocksDB's diagnostic `LOG` files. The binding has no option for that. */
import { readdir, rm, stat, truncate } from 'node:fs/promises';
import { join } from 'node:path';

export const MAX_INFO_LOG_BYTES: number = 8 << 20;
const STAT_BLOCK_BYTES = 512;

/**
 * Removes the logs of earlier runs except the last, and empties the remaining logs if they are too large. RocksDB keeps
 * writing at its old offset, so an emptied `LOG` is a sparse file.
 */
export async function trimInfoLogs(directory: string): Promise<void> {
  // The suffix is a timestamp.
  const old = (await readdir(directory)).filter((name) => /^LOG\.old\.\d+$/.test(name)).sort();
  for (const name of old.slice(0, -1)) await rm(join(directory, name));
  for (const name of [...old.slice(-1), 'LOG']) {
    const path = join(directory, name);
    if ((await stat(path)).blocks * STAT_BLOCK_BYTES > MAX_INFO_LOG_BYTES) await truncate(path);
  }
}
