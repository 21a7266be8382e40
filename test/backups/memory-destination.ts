import { buffer } from 'node:stream/consumers';
import { type Destination, ObjectExists, ObjectMissing } from '../../backup/destination/types.ts';

export class MemoryDestination implements Destination {
  readonly objects = new Map<string, Buffer>();

  async list(directory: string): Promise<readonly string[]> {
    const prefix = directory === '' ? '' : `${directory}/`;
    const inside = [...this.objects.keys()].filter((name) => name.startsWith(prefix));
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
    yield bytes;
  }

  async remove(name: string): Promise<void> {
    this.objects.delete(name);
  }
}
