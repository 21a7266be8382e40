/**
 * Verifies a snapshot stream. Each chunk authenticates all earlier ones, and the last one is marked. Only complete,
 * verified chunks are yielded, so the output of an interrupted stream never looks complete.
 */
import { SnapshotDamaged } from '../errors.ts';
import { CHUNK_FRAME_BYTES, type ChunkContent, chunkBytes } from './chunks.ts';
import { SnapshotChain, type SnapshotSummary } from './snapshot-chain.ts';

export type VerifiedChunk = { readonly bytes: Buffer; readonly content: ChunkContent };

/** @throws SnapshotDamaged, NewerFormat, or any error that `received` throws */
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
