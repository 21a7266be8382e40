/** A member's data folder on this machine's disk, with RocksDB for its state. */
import { randomBytes } from 'node:crypto';
import { describeState, initializeState } from './server/stored-state.ts';
import { openDataFolder } from './storage/data-folder.ts';
import { openRocksDbEngine } from './storage/rocksdb-engine.ts';
import { rocksDbFiles } from './storage/rocksdb-files.ts';
import { systemDisk } from './storage/system-disk.ts';
import type { DataFolder } from './storage/types.ts';

/**
 * Opens the folder, and makes it when it is absent. The caller must hold its lock (storage/folder-lock.ts).
 *
 * @param maxLogArchiveBytes how much of the log is kept for whoever archives it
 */
export function openFolder(folder: string, maxLogArchiveBytes: number): Promise<DataFolder> {
  return openDataFolder({
    disk: systemDisk,
    folder,
    openEngine: openRocksDbEngine,
    engineFiles: rocksDbFiles,
    initializeState,
    describeState,
    maxLogArchiveBytes,
    drawIncarnation: () => randomBytes(16).toString('hex'),
  });
}
