/** A disk in memory that never fails, for tests of the code above storage. */
import { basename, dirname } from 'node:path';
import type { Disk, DiskFile } from '../disk.ts';

class MemoryFile implements DiskFile {
  #bytes = Buffer.alloc(0);
  #size = 0;

  async write(chunks: readonly Uint8Array[], position: number): Promise<void> {
    let at = position;
    for (const chunk of chunks) {
      this.#grow(at + chunk.length);
      this.#bytes.set(chunk, at);
      at += chunk.length;
    }
  }

  writeDurably(chunks: readonly Uint8Array[], position: number): Promise<void> {
    return this.write(chunks, position);
  }

  async read(position: number, length: number): Promise<Buffer> {
    return Buffer.from(this.#bytes.subarray(position, Math.min(position + length, this.#size)));
  }

  async truncate(size: number): Promise<void> {
    this.#grow(size);
    this.#bytes.fill(0, size, this.#size);
    this.#size = size;
  }

  async size(): Promise<number> {
    return this.#size;
  }

  async sync(): Promise<void> {}

  async close(): Promise<void> {}

  #grow(size: number): void {
    if (size > this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], Math.max(size, 2 * this.#bytes.length));
    this.#size = Math.max(this.#size, size);
  }
}

export class MemoryDisk implements Disk {
  readonly #entries = new Map<string, MemoryFile | 'Directory'>();

  async open(path: string, mode: 'read' | 'write' | 'create'): Promise<DiskFile> {
    if (mode === 'create') this.#entries.set(path, new MemoryFile());
    const file = this.#entries.get(path);
    if (file instanceof MemoryFile) return file;
    throw missing(path);
  }

  async list(directory: string): Promise<string[]> {
    if (!this.#entries.has(directory)) throw missing(directory);
    const paths = [...this.#entries.keys()].filter((path) => dirname(path) === directory);
    return paths.map((path) => basename(path)).sort();
  }

  async rename(from: string, to: string): Promise<void> {
    for (const [path, entry] of this.#treeOf(from)) {
      this.#entries.delete(path);
      this.#entries.set(to + path.slice(from.length), entry);
    }
  }

  async remove(path: string): Promise<void> {
    this.#entries.delete(path);
  }

  async removeDirectory(directory: string): Promise<void> {
    for (const [path] of this.#treeOf(directory)) this.#entries.delete(path);
  }

  async makeDirectory(directory: string): Promise<void> {
    this.#entries.set(directory, 'Directory');
  }

  async syncDirectory(): Promise<void> {}

  async freeBytes(): Promise<number> {
    return 2 ** 40;
  }

  #treeOf(root: string): [string, MemoryFile | 'Directory'][] {
    return [...this.#entries].filter(([path]) => path === root || path.startsWith(`${root}/`));
  }
}

function missing(path: string): Error {
  return Object.assign(new Error(`${path} does not exist`), { code: 'ENOENT' });
}
