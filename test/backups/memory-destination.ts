import { buffer } from 'node:stream/consumers';
import { type Destination, ObjectExists, ObjectMissing, ObjectOffline } from '../../backup/destination/types.ts';

export class MemoryDestination implements Destination {
  /** In the order of their creation. */
  readonly objects = new Map<string, Buffer>();
  /** Whether an object is in an archive tier. */
  isOffline: (name: string) => boolean = () => false;
  /** Expired objects whose directories remain, as on a file system. */
  readonly #expired: string[] = [];

  /** Removes the oldest objects, as an expiration rule does. A record is as old as its snapshot. */
  expire(count: number, keepsDirectories = false): void {
    for (const name of [...this.objects.keys()].slice(0, count)) {
      this.objects.delete(name);
      this.objects.delete(name.replace(/\.snapshot$/, '.json'));
      if (keepsDirectories) this.#expired.push(name.replace(/[^/]*$/, ''));
    }
  }

  async list(directory: string): Promise<readonly string[]> {
    const prefix = directory === '' ? '' : `${directory}/`;
    const inside = [...this.objects.keys(), ...this.#expired].filter(
      (name) => name.startsWith(prefix) && name !== prefix,
    );
    return [...new Set(inside.map((name) => name.slice(prefix.length).replace(/\/.*/, '/')))].sort();
  }

  async create(name: string, content: AsyncIterable<Uint8Array>): Promise<void> {
    const bytes = await buffer(content);
    if (this.objects.has(name)) throw new ObjectExists(name);
    this.objects.set(name, bytes);
  }

  async *read(name: string): AsyncGenerator<Uint8Array> {
    const bytes = this.objects.get(name);
    if (bytes === undefined) throw new ObjectMissing(name);
    if (this.isOffline(name)) throw new ObjectOffline(name);
    yield bytes;
  }

  async remove(name: string): Promise<void> {
    this.objects.delete(name);
  }
}
