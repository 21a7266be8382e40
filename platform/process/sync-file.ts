/**
 * Syncs a file by its descriptor. When Yarn Plug'n'Play replaces Node's `fs`, file handles support neither `sync` nor
 * `datasync`.
 */
import { fdatasync, fsync } from 'node:fs';
import { promisify } from 'node:util';

type OpenFile = { readonly fd: number };

const syncAll: (fd: number) => Promise<void> = promisify(fsync);
const syncData: (fd: number) => Promise<void> = promisify(fdatasync);

export function syncFile({ fd }: OpenFile): Promise<void> {
  return syncAll(fd);
}

/** fdatasync: skips the file's timestamps, which are not needed after a crash. */
export function syncFileData({ fd }: OpenFile): Promise<void> {
  return syncData(fd);
}
