/** Opens a member's data directory on the local disk, with RocksDB as its engine. */
import { randomBytes } from 'node:crypto';
import { openDataDirectory } from '../data-directory/data-directory.ts';
import type { StorageLog } from '../data-directory/log/segment-file.ts';
import { openRocksDbEngine } from '../data-directory/rocksdb-engine.ts';
import { rocksDbFiles } from '../data-directory/rocksdb-files.ts';
import { systemDisk } from '../data-directory/system-disk.ts';
import type { DataDirectory } from '../data-directory/types.ts';
import { describeState, initializeState } from '../server/state/stored-state.ts';

type OpenOptions = {
  readonly sendsRowsOnly?: boolean;
  /** See `openRocksDbEngine`. */
  readonly maxIndexBytes?: number;
  readonly log?: StorageLog;
};

/**
 * Opens the data directory, creating it if needed. The caller must hold its lock (data-directory/directory-lock.ts).
 *
 * @param maxLogArchiveBytes maximum size of the truncated log to retain for log archiving; null for the default
 */
export function openDirectory(
  directory: string,
  maxLogArchiveBytes: number | null,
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
