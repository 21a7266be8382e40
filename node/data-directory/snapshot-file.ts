/** Reads a snapshot file: the chunks of a `SnapshotSource` in order, followed by an optional trailer. */
import type { Disk } from './disk.ts';
import { SnapshotDamaged } from './errors.ts';
import { CHUNK_FRAME_BYTES, type ChunkContent, chunkBytes } from './snapshot-format/chunks.ts';
import { SnapshotChain, type SnapshotSummary } from './snapshot-format/snapshot-chain.ts';
import { MAX_TRAILER_BYTES, SnapshotTrailer } from './snapshot-format/snapshot-trailer.ts';

/**
 * Reads and verifies each chunk. The file is known to be valid only when the iteration ends.
 *
 * @throws SnapshotDamaged
 * @throws NewerFormat
 */
export async function* readSnapshotFile(disk: Disk, path: string): AsyncGenerator<ChunkContent, SnapshotSummary> {
  const file = await disk.open(path, 'read');
  try {
    const sizeBytes = await file.size();
    const chain = new SnapshotChain();
    const trailer = new SnapshotTrailer();
    for (let position = 0; position < sizeBytes;) {
      if (chain.isComplete) {
        const rest = sizeBytes - position;
        const isTrailer =
          rest <= MAX_TRAILER_BYTES && Buffer.from(await file.read(position, rest)).equals(trailer.finish());
        if (isTrailer) break;
        throw new SnapshotDamaged('it has trailing data after the last chunk');
      }
      const length = chunkBytes(await file.read(position, CHUNK_FRAME_BYTES));
      if (position + length > sizeBytes) throw new SnapshotDamaged(`it ends within chunk ${chain.length}`);
      const chunk = await file.read(position, length);
      const content = chain.take(chunk);
      trailer.add(chunk);
      yield content;
      position += length;
    }
    const { summary } = chain;
    if (summary === null) throw new SnapshotDamaged('it ends before the last chunk');
    // Report the file's size, including any trailer.
    return { ...summary, sizeBytes };
  } catch (error) {
    if (!(error instanceof SnapshotDamaged)) throw error;
    throw new SnapshotDamaged(`${path} is not a complete snapshot: ${error.message}`, { cause: error });
  } finally {
    await file.close();
  }
}

/**
 * Reads and verifies the whole file.
 *
 * @throws SnapshotDamaged
 * @throws NewerFormat
 */
export async function verifySnapshotFile(disk: Disk, path: string): Promise<SnapshotSummary> {
  const chunks = readSnapshotFile(disk, path);
  for (;;) {
    const next = await chunks.next();
    if (next.done) return next.value;
  }
}
