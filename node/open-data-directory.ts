/** A member's data folder on this machine's disk, with RocksDB for its state. */
import { randomBytes } from 'node:crypto';
import { describeState, initializeState } from './server/stored-state.ts';
import { openDataDirectory } from './storage/data-directory.ts';
import { openRocksDbEngine } from './storage/rocksdb-engine.ts';
import { rocksDbFiles } from './storage/rocksdb-files.ts';
import { systemDisk } from './storage/system-disk.ts';
import type { DataDirectory } from './storage/types.ts';

/**
 * Opens the folder, and makes it when it is absent. The caller must hold its lock (storage/directory-lock.ts).
 *
 * @param maxLogArchiveBytes how much of the log is kept for whoever archives it
 */
export function openDirectory(directory: string, maxLogArchiveBytes: number): Promise<DataDirectory> {
  return openDataDirectory({
    disk: systemDisk,
    directory,
    openEngine: openRocksDbEngine,
    engineFiles: rocksDbFiles,
    initializeState,
    describeState,
    maxLogArchiveBytes,
    drawIncarnation: () => randomBytes(16).toString('hex'),
  });
}
