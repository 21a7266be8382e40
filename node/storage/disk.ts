/**
 * The few file operations that the log and the identity records need, so that a simulated disk can lose what was
 * not synced, tear the last write, flip bits and run full. Paths are absolute. Errors carry `code` as Node's do
 * (ENOENT, EEXIST, ENOSPC, EIO).
 */

export interface DiskFile {
  /**
   * Writes all chunks at `position`, or throws. They are not durable until `sync`; a crash before that leaves each byte
   * old or new. The caller may reuse the chunks once this resolves.
   */
  write(chunks: readonly Uint8Array[], position: number): Promise<void>;
  /** Reads `length` bytes, and fewer only at the end of the file. */
  read(position: number, length: number): Promise<Buffer>;
  /** Makes the content durable, with what is needed to read it back (fdatasync). */
  sync(): Promise<void>;
  truncate(size: number): Promise<void>;
  size(): Promise<number>;
  close(): Promise<void>;
}

export interface Disk {
  /** Opens a file. `create` makes it, and fails with EEXIST when it is there. */
  open(path: string, mode: 'read' | 'write' | 'create'): Promise<DiskFile>;
  /** The names in a folder, sorted; fails with ENOENT when there is no such folder. */
  list(directory: string): Promise<string[]>;
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Removes a folder with everything in it; it is no error when there is none. */
  removeDirectory(directory: string): Promise<void>;
  /** Makes a folder, and those above it. */
  makeDirectory(directory: string): Promise<void>;
  /** Makes creations, renames and removals in the folder durable. */
  syncDirectory(directory: string): Promise<void>;
  freeBytes(directory: string): Promise<number>;
}
