/**
 * Reads committed entries from the log's files, which also hold entries that never committed. An entry is returned once
 * its own batch or a later one shows that it is committed.
 */
import type { Entry } from '../../raft/types.ts';
import type { DiskFile } from '../disk.ts';
import { readBatches, type StreamedBatch } from './batch-stream.ts';
import { batchSeed, decodeSegmentHeader, SEGMENT_HEADER_BYTES } from './segment-header.ts';

const BLOCK_BYTES = 1024 * 1024;
/** Entries are grouped up to this size, so that a log of small batches does not cost one yield per batch. */
const GATHERED_BYTES = 256 * 1024;

/**
 * Starts at the first available entry in the range, and stops early at a gap.
 *
 * @param open a function that opens a segment for reading, or returns null if the segment does not exist
 * @param first the number of the first segment to read
 * @param through the last index to read, which must have been applied
 */
export async function* readCommitted(
  open: (segment: number) => Promise<DiskFile | null>,
  first: number,
  from: number,
  through: number,
): AsyncGenerator<readonly Entry[]> {
  const committed = new CommittedEntries();
  let gathered: Entry[] = [];
  let bytes = 0;
  let next: number | null = null;
  for await (const batch of readSegments(open, first)) {
    const found = committed.add(batch).filter(({ index }) => index >= from && index <= through);
    if (found.length === 0) continue;
    if (next !== null && found[0]!.index !== next) break;
    for (const entry of found) {
      gathered.push(entry);
      bytes += entry.data.length;
    }
    next = found.at(-1)!.index + 1;
    if (next > through) break;
    if (bytes < GATHERED_BYTES) continue;
    yield gathered;
    gathered = [];
    bytes = 0;
  }
  if (gathered.length > 0) yield gathered;
}

class CommittedEntries {
  #lastSequence: number | null = null;
  /** Consecutive entries that are not known to be committed. */
  #open: Entry[] = [];

  /** Adds the next batch. Returns the entries that it shows to be committed. */
  add({ batch, sequence }: StreamedBatch): readonly Entry[] {
    const { entries, hardState, kept } = batch;
    // After a gap in the sequence, drop the uncommitted entries: a batch in the gap may have replaced them.
    if (this.#lastSequence !== null && sequence !== this.#lastSequence + 1) this.#open = [];
    this.#lastSequence = sequence;
    if (entries.length > 0 && this.#open.length > 0) {
      this.#open.splice(Math.max(0, entries[0]!.index - this.#open[0]!.index));
    }
    for (const entry of entries) this.#open.push(entry);
    const first = this.#open[0]?.index ?? 0;
    const through = Math.max(kept?.base.index ?? 0, hardState?.commit ?? 0);
    return this.#open.splice(0, Math.max(0, through - first + 1));
  }
}

async function* readSegments(
  open: (segment: number) => Promise<DiskFile | null>,
  first: number,
): AsyncGenerator<StreamedBatch> {
  for (let number = first; ; number++) {
    const file = await open(number);
    if (file === null) return;
    try {
      const header = await file.read(0, SEGMENT_HEADER_BYTES);
      // The segment after the last written one is empty, and its preallocation may still be in progress.
      if (decodeSegmentHeader(header) === null) return;
      yield* readBatches(`segment ${number} of the log`, blocksOf(file), batchSeed(header));
    } finally {
      await file.close();
    }
  }
}

async function* blocksOf(file: DiskFile): AsyncGenerator<Buffer> {
  for (let at = SEGMENT_HEADER_BYTES; ; at += BLOCK_BYTES) {
    const block = await file.read(at, BLOCK_BYTES);
    if (block.length > 0) yield block;
    if (block.length < BLOCK_BYTES) return;
  }
}
