/**
 * Verifies a snapshot as it is received: each chunk vouches for all before it, and the last one says that it is the
 * last. Only whole, verified chunks are passed on, so that what was written when a stream breaks off never looks whole.
 */
import { SnapshotDamaged } from './errors.ts';
import { SnapshotChain, type SnapshotSummary } from './snapshot-chain.ts';
import { CHUNK_FRAME_BYTES, type ChunkContent, chunkBytes } from './snapshot-format.ts';

export type VerifiedChunk = { readonly bytes: Buffer; readonly content: ChunkContent };

/** @throws SnapshotDamaged, NewerFormat; errors of `received` */
export async function* verifiedChunks(
  received: AsyncIterable<Uint8Array>,
): AsyncGenerator<VerifiedChunk, SnapshotSummary, undefined> {
  const chain = new SnapshotChain();
  let pieces: Buffer[] = [];
  let pendingBytes = 0;
  let wantedBytes = CHUNK_FRAME_BYTES;
  for await (const piece of received) {
    pieces.push(Buffer.from(piece.buffer, piece.byteOffset, piece.byteLength));
    pendingBytes += piece.length;
    while (pendingBytes >= wantedBytes) {
      if (chain.isComplete) throw new SnapshotDamaged('the snapshot has trailing data after its last chunk');
      const pending = pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces);
      pieces = [pending];
      wantedBytes = chunkBytes(pending.subarray(0, CHUNK_FRAME_BYTES));
      if (pendingBytes < wantedBytes) break;
      const bytes = pending.subarray(0, wantedBytes);
      yield { bytes, content: chain.take(bytes) };
      pieces = [pending.subarray(wantedBytes)];
      pendingBytes -= wantedBytes;
      wantedBytes = CHUNK_FRAME_BYTES;
    }
  }
  const { summary } = chain;
  if (summary === null || pendingBytes > 0) throw new SnapshotDamaged('the snapshot ends before its last chunk');
  return summary;
}
