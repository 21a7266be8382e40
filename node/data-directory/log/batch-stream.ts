/** Reads batches from a stream of blocks, buffering only as much as the next batch needs. */
import { NewerFormat } from '../errors.ts';
import { type Batch, batchBytes, FRAME_BYTES, LOG_FORMAT, readBatch, readFrame } from './batch-codec.ts';

export type StreamedBatch = { readonly batch: Batch; readonly sequence: number };

/**
 * Stops at the end of the input, even in the middle of a batch, or at bytes that are not a valid batch.
 *
 * @param name the source of the bytes, for errors
 * @returns whether it stopped at the end of the input
 * @throws NewerFormat
 */
export async function* readBatches(
  name: string,
  blocks: AsyncIterable<Uint8Array>,
  seed: number,
): AsyncGenerator<StreamedBatch, boolean> {
  let held: Uint8Array[] = [];
  let heldBytes = 0;
  let neededBytes = FRAME_BYTES;
  for await (const block of blocks) {
    held.push(block);
    heldBytes += block.length;
    if (heldBytes < neededBytes) continue;
    const bytes = Buffer.concat(held);
    let at = 0;
    for (;;) {
      neededBytes = FRAME_BYTES;
      if (at + FRAME_BYTES > bytes.length) break;
      const batch = batchBytes(bytes, at);
      if (batch === null) return false;
      neededBytes = batch;
      if (at + batch > bytes.length) break;
      const frame = readFrame(bytes, at, seed);
      if (frame === null) return false;
      if (frame.format > LOG_FORMAT) throw new NewerFormat(name, frame.format, LOG_FORMAT);
      yield { batch: readBatch(bytes, frame), sequence: frame.sequence };
      at = frame.end;
    }
    held = [bytes.subarray(at)];
    heldBytes = bytes.length - at;
  }
  return true;
}
