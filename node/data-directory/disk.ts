/**
 * The file operations that the log and the identity record need. A simulated implementation can lose unsynced data,
 * tear the last write, flip bits and fill up. Paths are absolute. Errors carry Node's `code` (ENOENT, EEXIST, ENOSPC,
 * EIO).
 */

export interface DiskFile {
  /**
   * Writes all chunks at `position`, or throws. They are not durable until `sync`; after an earlier crash, each
   * 512-byte sector may be old or new, and the write may have ended at any byte. The caller may reuse the chunks once
   * this resolves.
   */
  write(chunks: readonly Uint8Array[], position: number): Promise<void>;
  /** Reads `length` bytes, or fewer at the end of the file. */
  read(position: number, length: number): Promise<Buffer>;
  /** Makes the content durable, along with the metadata needed to read it (fdatasync). */
  sync(): Promise<void>;
  /** The same as `write` followed by `sync`, but cheaper. The file must stay open until this settles. */
  writeDurably(chunks: readonly Uint8Array[], position: number): Promise<void>;
  truncate(size: number): Promise<void>;
  size(): Promise<number>;
  close(): Promise<void>;
}

export interface Disk {
  /** Opens a file. `create` fails with EEXIST if the file exists. */
  open(path: string, mode: 'read' | 'write' | 'create'): Promise<DiskFile>;
  /** Returns a directory's entries, sorted. Fails with ENOENT if the directory does not exist. */
  list(directory: string): Promise<string[]>;
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Removes a directory recursively. Succeeds if it does not exist. */
  removeDirectory(directory: string): Promise<void>;
  /** Creates a directory and its parents. */
  makeDirectory(directory: string): Promise<void>;
  /** Makes creations, renames and removals in the directory durable. */
  syncDirectory(directory: string): Promise<void>;
  /** The free space of the file system that holds this file or directory. */
  freeBytes(path: string): Promise<number>;
}
