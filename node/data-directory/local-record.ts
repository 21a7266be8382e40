/**
 * A fact that a member remembers across restarts, but does not replicate. Each has its own file in the data directory,
 * which earlier releases ignore and an administrator can delete.
 */
import { join } from 'node:path';
import { Mutex } from '../../platform/runtime/mutex.ts';
import type { Disk } from './disk.ts';
import { decodeRecord, encodeRecord, readWholeFile, writeRecordFile } from './record-file.ts';
import type { LocalRecord } from './types.ts';

const FORMAT = 1;

export function localRecord<T>(disk: Disk, directory: string, name: string): LocalRecord<T> {
  const path = join(directory, name);
  const writes = new Mutex();
  return {
    path,
    read: async () => {
      const bytes = await readWholeFile(disk, path);
      return bytes === null ? null : (decodeRecord(path, bytes, FORMAT) as T);
    },
    write: (value) => writes.run(() => writeRecordFile(disk, directory, name, encodeRecord(value, FORMAT))),
  };
}
