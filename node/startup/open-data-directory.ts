/** Opens a member's data directory on the local disk, with RocksDB as its engine. */
import { randomBytes } from 'node:crypto';
import { describeState, initializeState } from '../server/stored-state.ts';
import { openDataDirectory } from '../storage/data-directory.ts';
import type { StorageLog } from '../storage/log/segment-file.ts';
import { openRocksDbEngine } from '../storage/rocksdb-engine.ts';
import { rocksDbFiles } from '../storage/rocksdb-files.ts';
import { systemDisk } from '../storage/system-disk.ts';
import type { DataDirectory } from '../storage/types.ts';

type OpenOptions = {
  readonly sendsRowsOnly?: boolean;
  /** See `openRocksDbEngine`. */
  readonly maxIndexBytes?: number;
  readonly log?: StorageLog;
};

/**
 * Opens the data directory, creating it if needed. The caller must hold its lock (storage/directory-lock.ts).
 *
 * @param maxLogArchiveBytes maximum size of the truncated log to retain for log archiving
 */
export function openDirectory(
  directory: string,
  maxLogArchiveBytes: number,
  { sendsRowsOnly = false, maxIndexBytes, log }: OpenOptions = {},
): Promise<DataDirectory> {
  return openDataDirectory({
    disk: systemDisk,
    directory,
    openEngine: (path) => openRocksDbEngine(path, maxIndexBytes),
    openStagedEngine: openRocksDbEngine,
    engineFiles: rocksDbFiles,
    sendsRowsOnly,
    initializeState,
    describeState,
    maxLogArchiveBytes,
    log,
    drawIncarnation: () => randomBytes(16).toString('hex'),
  });
}
