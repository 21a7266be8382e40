/**
 * Encodes files as rows (key-value pairs), so that they can be sent in ordinary snapshot chunks, which are hashed and
 * resumable. A row's value is one block of a file. Its key is the block's number across all files (u32, big endian),
 * followed by the file name.
 */
import { join } from 'node:path';
import type { Row } from '../store/engine/index.ts';
import type { Disk, DiskFile } from './disk.ts';
import { SnapshotDamaged } from './errors.ts';
import type { StateFile } from './types.ts';

const CHUNK_BYTES = 512 * 1024;
const NUMBER_BYTES = 4;
/** Prevents path traversal. */
const NAME = /^\w[\w.-]*$/;

/** Yields the blocks of these files as rows, one per page, starting at the first key >= `first`. */
export async function* chunksOf(
  disk: Disk,
  directory: string,
  files: readonly StateFile[],
  first: Buffer,
): AsyncGenerator<Row[], void, undefined> {
  let number = 0;
  for (const { name, sizeBytes } of files) {
    const file = await disk.open(join(directory, name), 'read');
    try {
      for (let position = 0; position < sizeBytes; position += CHUNK_BYTES) {
        const key = Buffer.concat([Buffer.alloc(NUMBER_BYTES), Buffer.from(name)]);
        key.writeUInt32BE(number++);
        if (key.compare(first) < 0) continue;
        yield [{ key, value: await file.read(position, Math.min(CHUNK_BYTES, sizeBytes - position)) }];
      }
    } finally {
      await file.close();
    }
  }
}

/** Reassembles files from blocks that arrive in order. */
export class ChunkWriter {
  readonly #disk: Disk;
  readonly #directory: string;
  #open: { readonly name: string; readonly file: DiskFile; sizeBytes: number } | null = null;
  /** The previous file is synced while the next one arrives, so that the sender does not wait for an fsync per file. */
  #earlierSynced: Promise<void> = Promise.resolve();

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
  }

  async write({ key, value }: Row): Promise<void> {
    const name = key.toString('latin1', NUMBER_BYTES);
    if (this.#open?.name !== name) {
      if (!NAME.test(name))
        throw new SnapshotDamaged(`the snapshot contains the invalid file name ${JSON.stringify(name)}`);
      await this.#endFile();
      this.#open = { name, file: await this.#disk.open(join(this.#directory, name), 'create'), sizeBytes: 0 };
    }
    const open = this.#open;
    await open.file.write([value], open.sizeBytes);
    open.sizeBytes += value.length;
  }

  /** Resolves when all files are durable. */
  async finish(): Promise<void> {
    await this.#endFile();
    await this.#earlierSynced;
    await this.#disk.syncDirectory(this.#directory);
  }

  /** Closes the files, ignoring errors. */
  async close(): Promise<void> {
    await Promise.allSettled([this.#earlierSynced, this.#open?.file.close()]);
    this.#open = null;
  }

  async #endFile(): Promise<void> {
    await this.#earlierSynced;
    if (this.#open === null) return;
    const { file } = this.#open;
    this.#open = null;
    this.#earlierSynced = syncAndClose(file);
    // A failure is thrown when the next file ends. Avoid an unhandled rejection until then.
    this.#earlierSynced.catch(() => {});
  }
}

async function syncAndClose(file: DiskFile): Promise<void> {
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}
