/**
 * Reads the batches of one segment and classifies its end. A torn write is not corruption: it was never acknowledged
 * and can be discarded, but only the very last write can be torn. Truncating at the first bad checksum instead would
 * silently drop acknowledged entries.
 */
import { DataDamaged, NewerFormat } from '../errors.ts';
import { type Batch, findFrameAfter, isTorn, LOG_FORMAT, readBatch, readFrame } from './batch-codec.ts';
import { SEGMENT_HEADER_BYTES } from './segment-header.ts';

export type SegmentScan = {
  readonly batches: readonly { readonly batch: Batch; readonly offset: number; readonly end: number }[];
  /** Sequence number of the last batch, or of the last batch before this segment if it is empty. */
  readonly lastSequence: number;
  /** Offset at which the next batch begins. */
  readonly end: number;
  /** A torn write occupies [end, tornEnd), which must be durably zeroed before anything is appended. */
  readonly tornEnd: number;
};

export type SegmentToScan = {
  /** The file name, for errors. */
  readonly file: string;
  readonly bytes: Buffer;
  readonly seed: number;
  /**
   * Sequence number of the last batch before this segment; null for the oldest segment, which may start at any number.
   */
  readonly previousSequence: number | null;
  /** Whether this is the last written segment, the only one that can have a torn write. */
  readonly isNewest: boolean;
};

/**
 * @throws DataDamaged unless the segment holds valid batches followed only by zeros or by one torn batch
 * @throws NewerFormat
 */
export function scanSegment(segment: SegmentToScan): SegmentScan {
  const { file, bytes, seed, isNewest } = segment;
  const { batches, lastSequence, end } = validBatches(segment);
  const tornEnd = lastNonZero(bytes, end);
  if (tornEnd > end) {
    if (!isNewest) throw new DataDamaged(file, end, 'a batch is corrupt, and later segments follow it');
    const next = (lastSequence ?? 0) + 1;
    const later = findFrameAfter(bytes, end, seed, next);
    if (later !== null) {
      throw new DataDamaged(file, end, `batch ${next} is corrupt, and batch ${later.sequence} follows it`);
    }
    if (!isTorn(bytes, end, batches.length === 0)) {
      throw new DataDamaged(file, end, `batch ${next} is corrupt, and an interrupted write cannot explain the damage`);
    }
  }
  if (lastSequence === null)
    throw new DataDamaged(file, end, 'the oldest segment does not start with a complete batch');
  return { batches, lastSequence, end, tornEnd };
}

/** The batches up to the first invalid one. */
export function validBatches({
  file,
  bytes,
  seed,
  previousSequence,
}: Omit<SegmentToScan, 'isNewest'>): Pick<SegmentScan, 'batches' | 'end'> & { readonly lastSequence: number | null } {
  const batches: SegmentScan['batches'][number][] = [];
  let lastSequence = previousSequence;
  let end = SEGMENT_HEADER_BYTES;
  for (let frame = readFrame(bytes, end, seed); frame !== null; frame = readFrame(bytes, end, seed)) {
    if (frame.format > LOG_FORMAT) throw new NewerFormat(file, frame.format, LOG_FORMAT);
    if (lastSequence !== null && frame.sequence !== lastSequence + 1) {
      throw new DataDamaged(file, end, `batch ${frame.sequence} follows batch ${lastSequence}`);
    }
    batches.push({ batch: decode(file, bytes, frame), offset: frame.offset, end: frame.end });
    lastSequence = frame.sequence;
    end = frame.end;
  }
  return { batches, lastSequence, end };
}

const ZEROS = Buffer.alloc(64 * 1024);

/** The offset just after the last nonzero byte at or after `from`; `from` if there is none. */
export function lastNonZero(bytes: Buffer, from: number): number {
  let end = bytes.length;
  while (end > from) {
    const start = Math.max(from, end - ZEROS.length);
    if (bytes.compare(ZEROS, 0, end - start, start, end) !== 0) break;
    end = start;
  }
  while (end > from && bytes[end - 1] === 0) end--;
  return end;
}

function decode(file: string, bytes: Buffer, frame: Parameters<typeof readBatch>[1]): Batch {
  try {
    return readBatch(bytes, frame);
  } catch (error) {
    throw new DataDamaged(file, frame.offset, 'a batch cannot be decoded', { cause: error });
  }
}
