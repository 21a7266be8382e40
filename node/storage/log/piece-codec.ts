/**
 * The log as it travels to whoever archives it, in pieces of consecutive entries. A piece is a batch (batch-codec.ts)
 * that holds nothing but entries; they are numbered from 1 on in each stream. One without entries is a sign of life.
 */
import type { Entry } from '../../raft/types.ts';
import { measureBatch, writeBatch } from './batch-codec.ts';
import { readBatches } from './batch-stream.ts';

/** Pieces belong to no segment, whose header would seed their CRCs. */
const SEED = 0;

export function encodePiece(entries: readonly Entry[], number: number): Buffer {
  const measured = measureBatch({ kept: null, hardState: null, configuration: null, entries });
  const piece = Buffer.allocUnsafe(measured.bytes);
  writeBatch(piece, measured, number, SEED);
  return piece;
}

/**
 * Reads the entries of each piece. A stream that breaks off within a piece ends with the one before.
 *
 * @throws Error when the bytes are not what was sent
 * @throws NewerFormat
 */
export async function* readPieces(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<readonly Entry[]> {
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
    // Behind the chunks may be a connection, which would keep the process alive.
    await pieces.return(false);
  }
}
