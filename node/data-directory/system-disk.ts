/** `Disk` on the real file system. No system call runs on the main thread, so a hung disk cannot freeze the process. */

import { type FileHandle, mkdir, open, readdir, rename, rm, unlink } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { diskSizeOf } from '../../platform/process/disk-size.ts';
import { isOutOfFiles } from '../../platform/process/out-of-files.ts';
import { syncFile, syncFileData } from '../../platform/process/sync-file.ts';
import type { Disk, DiskFile } from './disk.ts';
import { SyncThread } from './sync-thread.ts';

const SPARSE_READ_BYTES = 8 << 20;
const SPARSE_CHUNK_BYTES = 512 << 10;

/** The sync thread takes about 10 MiB, so a process that rarely writes does not start it. */
const WRITES_BEFORE_SYNC_THREAD = 100;

/** No O_DSYNC: a file system that honors fdatasync but ignores that flag would silently lose writes. */
const OPEN_FLAGS = { read: 'r', write: 'r+', create: 'wx+' } as const;

/** Files and directories hold client data, so only the member's user may read them, regardless of the umask. */
const FILE_MODE = 0o600;
const DIRECTORY_MODE = 0o700;

/** After a minute, the descriptors have probably leaked, and only a restart frees them. */
const DESCRIPTOR_WAIT = { attempts: 1200, intervalMs: 50 };

export const systemDisk: Disk = {
  open: async (path, mode) => new SystemFile(await withDescriptor(() => open(path, OPEN_FLAGS[mode], FILE_MODE))),
  list: async (directory) => (await withDescriptor(() => readdir(directory))).sort(),
  rename,
  remove: unlink,
  removeDirectory: (directory) => withDescriptor(() => rm(directory, { recursive: true, force: true })),
  makeDirectory: async (directory) => void (await mkdir(directory, { recursive: true, mode: DIRECTORY_MODE })),
  syncDirectory: async (directory) => {
    const handle = await withDescriptor(() => open(directory, 'r'));
    try {
      await syncFile(handle);
    } finally {
      await handle.close();
    }
  },
  freeBytes: async (directory) => (await diskSizeOf(directory)).freeBytes,
};

/** Waits for a free file descriptor. Unlike a failed write or sync, a failed open is safe to repeat. */
async function withDescriptor<T>(operation: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await operation();
    } catch (error) {
      if (!isOutOfFiles(error) || attempt === DESCRIPTOR_WAIT.attempts) throw error;
      await sleep(DESCRIPTOR_WAIT.intervalMs);
    }
  }
}

let durableWrites = 0;
let syncThread: SyncThread | null = null;

class SystemFile implements DiskFile {
  readonly #handle: FileHandle;

  constructor(handle: FileHandle) {
    this.#handle = handle;
  }

  writeDurably(chunks: readonly Uint8Array[], position: number): Promise<void> {
    if (++durableWrites === WRITES_BEFORE_SYNC_THREAD) syncThread = SyncThread.start();
    return (
      syncThread?.tryWrite(this.#handle.fd, chunks, position) ?? this.write(chunks, position).then(() => this.sync())
    );
  }

  async write(chunks: readonly Uint8Array[], position: number): Promise<void> {
    let rest = chunks;
    let at = position;
    while (rest.length > 0) {
      const bytesWritten = await this.#writeChunks(rest, at);
      at += bytesWritten;
      rest = withoutFirst(rest, bytesWritten);
      if (bytesWritten === 0 && rest.length > 0)
        throw new Error(`the disk accepted 0 bytes of a write at offset ${at}`);
    }
  }

  async read(position: number, length: number): Promise<Buffer> {
    if (length > SPARSE_READ_BYTES) return this.#readSparsely(position, length);
    const buffer = Buffer.allocUnsafeSlow(length);
    let filled = 0;
    while (filled < length) {
      const { bytesRead } = await this.#handle.read(buffer, filled, length - filled, position + filled);
      if (bytesRead === 0) break;
      filled += bytesRead;
    }
    return buffer.subarray(0, filled);
  }

  /**
   * Copies only the chunks that are not all zeros, because untouched pages of a new buffer take no memory. Preallocated
   * log segments would otherwise leave 48 MiB of garbage at startup, which an idle member never collects.
   */
  async #readSparsely(position: number, length: number): Promise<Buffer> {
    const buffer = Buffer.alloc(length);
    const chunk = Buffer.allocUnsafeSlow(SPARSE_CHUNK_BYTES);
    let filled = 0;
    while (filled < length) {
      const { bytesRead } = await this.#handle.read(
        chunk,
        0,
        Math.min(chunk.length, length - filled),
        position + filled,
      );
      if (bytesRead === 0) break;
      const [read, zeros] = [chunk.subarray(0, bytesRead), buffer.subarray(filled, filled + bytesRead)];
      if (!read.equals(zeros)) zeros.set(read);
      filled += bytesRead;
    }
    return buffer.subarray(0, filled);
  }

  sync(): Promise<void> {
    return syncFileData(this.#handle);
  }

  truncate(size: number): Promise<void> {
    return this.#handle.truncate(size);
  }

  async size(): Promise<number> {
    return (await this.#handle.stat()).size;
  }

  close(): Promise<void> {
    return this.#handle.close();
  }

  async #writeChunks(chunks: readonly Uint8Array[], position: number): Promise<number> {
    const first = chunks[0]!;
    const { bytesWritten } =
      chunks.length === 1
        ? await this.#handle.write(first, 0, first.length, position)
        : await this.#handle.writev(chunks as Uint8Array[], position);
    return bytesWritten;
  }
}

/** The chunks that remain after a short write, without empty ones. */
function withoutFirst(chunks: readonly Uint8Array[], bytes: number): readonly Uint8Array[] {
  let left = bytes;
  let first = 0;
  while (first < chunks.length && chunks[first]!.length <= left) left -= chunks[first++]!.length;
  if (left === 0) return chunks.slice(first);
  return [chunks[first]!.subarray(left), ...chunks.slice(first + 1)];
}

export async function withReadOnlyFile<T>(path: string, use: (file: DiskFile) => Promise<T>): Promise<T> {
  const file = await systemDisk.open(path, 'read');
  try {
    return await use(file);
  } finally {
    await file.close();
  }
}
