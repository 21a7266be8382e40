/**
 * The wire format for log archiving. The stream consists of batches (batch-codec.ts), called pieces, that hold only
 * consecutive entries. Pieces are numbered from 1 in each stream. An empty piece is a keepalive.
 */
import type { Entry } from '../../raft/types.ts';
import { measureBatch, writeBatch } from './batch-codec.ts';
import { readBatches } from './batch-stream.ts';

/** The initial CRC value. On disk it comes from the segment's header, but a stream has no such header. */
const SEED = 0;

export function encodeLogChunk(entries: readonly Entry[], number: number): Buffer {
  const measured = measureBatch({ kept: null, hardState: null, configuration: null, entries });
  const piece = Buffer.allocUnsafe(measured.bytes);
  writeBatch(piece, measured, number, SEED, 0);
  return piece;
}

/**
 * Yields the entries of each piece. If the stream ends in the middle of a piece, that piece is ignored.
 *
 * @throws Error if the stream is corrupt
 * @throws NewerFormat
 */
export async function* readLogChunks(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<readonly Entry[]> {
  const pieces = readBatches("the member's log", chunks, SEED);
  try {
    for (let number = 1; ; number++) {
      const next = await pieces.next();
      if (next.done && next.value) return;
      if (next.done || next.value.sequence !== number)
        throw new Error(`piece ${number} of the log is corrupt or out of order`);
      yield next.value.batch.entries;
    }
  } finally {
    // Close the input, which may be a connection that would keep the process alive.
    await pieces.return(false);
  }
}
