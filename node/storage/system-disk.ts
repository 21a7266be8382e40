/**
 * `Disk` on the real file system. Operations run on libuv's thread pool, so that a slow disk never delays heartbeats.
 * Only small writes and their fsyncs run on the main thread, and only while the disk is fast (sync-policy.ts).
 */
import { fdatasyncSync, writeSync, writevSync } from 'node:fs';
import { type FileHandle, mkdir, open, readdir, rename, rm, statfs, unlink } from 'node:fs/promises';
import type { Disk, DiskFile } from './disk.ts';
import { syncFile, syncFileData } from './sync-file.ts';
import { SyncPolicy } from './sync-policy.ts';

const SPARSE_READ_BYTES = 8 << 20;
const SPARSE_CHUNK_BYTES = 512 << 10;

/** The calls that block the main thread, and the clock that times them. */
export type BlockingCalls = {
  /** Returns the number of bytes written. */
  write(fd: number, chunks: readonly Uint8Array[], position: number): number;
  sync(fd: number): void;
  nowMs(): number;
};

const KERNEL: BlockingCalls = {
  write: (fd, chunks, position) =>
    chunks.length === 1
      ? writeSync(fd, chunks[0]!, 0, chunks[0]!.length, position)
      : writevSync(fd, chunks as Uint8Array[], position),
  sync: fdatasyncSync,
  nowMs: () => performance.now(),
};

/** No O_DSYNC: a file system that honors fdatasync but ignores that flag would silently lose writes. */
const OPEN_FLAGS = { read: 'r', write: 'r+', create: 'wx+' } as const;

/** Files and directories hold client data, so only the member's user may read them, regardless of the umask. */
const FILE_MODE = 0o600;
const DIRECTORY_MODE = 0o700;

/** @param blocking the blocking system calls, which only tests of stalled disks override */
export function createSystemDisk(blocking: BlockingCalls = KERNEL): Disk {
  // All files share one policy, because a member's log and records are on the same disk.
  const policy = new SyncPolicy();
  return {
    open: async (path, mode) => new SystemFile(await open(path, OPEN_FLAGS[mode], FILE_MODE), policy, blocking),
    list: async (directory) => (await readdir(directory)).sort(),
    rename,
    remove: unlink,
    removeDirectory: (directory) => rm(directory, { recursive: true, force: true }),
    makeDirectory: async (directory) => void (await mkdir(directory, { recursive: true, mode: DIRECTORY_MODE })),
    syncDirectory: async (directory) => {
      const handle = await open(directory, 'r');
      try {
        await syncFile(handle);
      } finally {
        await handle.close();
      }
    },
    freeBytes: async (directory) => {
      const { bavail, bsize } = await statfs(directory);
      return bavail * bsize;
    },
  };
}

export const systemDisk: Disk = createSystemDisk();

/**
 * The size limit for writes on the main thread. A fast disk syncs this much before a worker thread would even start.
 */
const SMALL_BYTES = 128 * 1024;

class SystemFile implements DiskFile {
  readonly #handle: FileHandle;
  readonly #policy: SyncPolicy;
  readonly #blocking: BlockingCalls;
  #unsyncedBytes = 0;
  /** Whether the writes until the next sync run on the main thread. */
  #isBlocking = false;
  /** How long these writes have blocked the main thread so far. A disk can stall in a write as well as in an fsync. */
  #blockedMs = 0;

  constructor(handle: FileHandle, policy: SyncPolicy, blocking: BlockingCalls) {
    this.#handle = handle;
    this.#policy = policy;
    this.#blocking = blocking;
  }

  async write(chunks: readonly Uint8Array[], position: number): Promise<void> {
    const isFirst = this.#unsyncedBytes === 0;
    for (const chunk of chunks) this.#unsyncedBytes += chunk.length;
    const isSmall = this.#unsyncedBytes <= SMALL_BYTES;
    if (isFirst) this.#isBlocking = isSmall && this.#policy.shouldBlockNext();
    else if (!isSmall) this.#isBlocking = false;
    let rest = chunks;
    let at = position;
    while (rest.length > 0) {
      const bytesWritten = this.#isBlocking ? this.#writeBlocking(rest, at) : await this.#writeChunks(rest, at);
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

  async sync(): Promise<void> {
    const isBlocking = this.#isBlocking;
    this.#isBlocking = false;
    this.#unsyncedBytes = 0;
    if (isBlocking) this.#holdUp(() => this.#blocking.sync(this.#handle.fd));
    if (isBlocking || this.#blockedMs > 0) this.#policy.recordBlocking(this.#blockedMs);
    this.#blockedMs = 0;
    if (!isBlocking) await syncFileData(this.#handle);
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

  #writeBlocking(chunks: readonly Uint8Array[], position: number): number {
    return this.#holdUp(() => this.#blocking.write(this.#handle.fd, chunks, position));
  }

  #holdUp<T>(call: () => T): T {
    const startedMs = this.#blocking.nowMs();
    const result = call();
    this.#blockedMs += this.#blocking.nowMs() - startedMs;
    return result;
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
