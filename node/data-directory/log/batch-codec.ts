/**
 * The encoding of a log batch. One CRC covers the whole batch, which makes it atomic:
 *
 *   0 magic u32 · 4 crc32 u32 of everything from 8 on, seeded by the segment · 8 payload bytes u32 · 12 format u16 ·
 *   14 flags u16 · 16 sequence u64 · 24 entries u32 · 28 fill u32 · 32 payload
 *
 * The payload starts with three optional fields, each present if its flag is set: kept (index, term, last index u64),
 * hard state (term, vote, commit u64) and configuration (bytes u32, JSON). Then come the first entry's index u64, and
 * each entry as term u64, kind u8, bytes u32, data.
 *
 * The 32-byte frame is the same in every format, so that a newer format can be distinguished from corruption.
 */
import { crc32 } from 'node:zlib';
import type { Entry, EntryKind, HardState } from '../../raft/types.ts';
import type { DurableConfiguration, LogPosition } from '../types.ts';
import { readUint53, UINT53_BYTES, writeUint53 } from './integers.ts';
import { decodeFill, encodeFill, measureFill } from './sector-fill.ts';

export const LOG_FORMAT = 1;

/** One durable write of the log. */
export type Batch = {
  /**
   * Which earlier entries remain valid: those after `base`, through `lastIndex`. It is set when the log is truncated or
   * restarted after a snapshot. It is also set in the first batch of each segment, so that earlier segments can be
   * deleted.
   */
  readonly kept: { readonly base: LogPosition; readonly lastIndex: number } | null;
  readonly hardState: HardState | null;
  readonly configuration: DurableConfiguration | null;
  readonly entries: readonly Entry[];
};

export type Frame = {
  readonly offset: number;
  /** Offset of the first byte after this batch, where the next one begins. */
  readonly end: number;
  readonly sequence: number;
  readonly format: number;
};

const MAGIC = Buffer.from('QBAT', 'latin1');
export const FRAME_BYTES = 32;
const CRC_OFFSET = 4;
const CHECKED_FROM = 8;
const FILL_OFFSET = 28;
const ENTRY_BYTES = UINT53_BYTES + 1 + 4;

const HAS_KEPT = 1;
const HAS_HARD_STATE = 2;
const HAS_CONFIGURATION = 4;

/** A batch with its size. The configuration is serialized once, for both measuring and writing. */
export type MeasuredBatch = {
  readonly batch: Batch;
  readonly configuration: Buffer | null;
  readonly bytes: number;
  /** Size of the encoding buffer: the whole batch except for entry data that is written from its own buffer. */
  readonly copiedBytes: number;
  readonly copyBelowBytes: number;
};

/**
 * @param copyBelowBytes the size at or above which entry data is written from its own buffer instead of being copied
 */
export function measureBatch(batch: Batch, copyBelowBytes: number = Number.POSITIVE_INFINITY): MeasuredBatch {
  const configuration = batch.configuration === null ? null : Buffer.from(JSON.stringify(batch.configuration));
  let bytes = FRAME_BYTES;
  if (batch.kept !== null) bytes += 3 * UINT53_BYTES;
  if (batch.hardState !== null) bytes += 3 * UINT53_BYTES;
  if (configuration !== null) bytes += 4 + configuration.length;
  if (batch.entries.length > 0) bytes += UINT53_BYTES;
  let copiedBytes = bytes;
  for (const { data } of batch.entries) {
    bytes += ENTRY_BYTES + data.length;
    copiedBytes += data.length < copyBelowBytes ? ENTRY_BYTES + data.length : ENTRY_BYTES;
  }
  return { batch, configuration, bytes, copiedBytes, copyBelowBytes };
}

/**
 * Writes `copiedBytes` bytes at the start of `target`. Returns the buffers that make up the batch, in order.
 *
 * @param offset where the batch will begin in its segment
 */
export function writeBatch(
  target: Buffer,
  measured: MeasuredBatch,
  sequence: number,
  seed: number,
  offset: number,
): readonly Uint8Array[] {
  const { batch, configuration, bytes, copyBelowBytes } = measured;
  const { kept, hardState, entries } = batch;
  MAGIC.copy(target, 0);
  target.writeUInt32LE(bytes - FRAME_BYTES, 8);
  target.writeUInt16LE(LOG_FORMAT, 12);
  target.writeUInt16LE(flagsOf(batch), 14);
  writeUint53(target, sequence, 16);
  target.writeUInt32LE(entries.length, 24);
  let at = FRAME_BYTES;
  const put = (value: number): void => {
    writeUint53(target, value, at);
    at += UINT53_BYTES;
  };
  if (kept !== null) {
    put(kept.base.index);
    put(kept.base.term);
    put(kept.lastIndex);
  }
  if (hardState !== null) {
    put(hardState.term);
    put(hardState.vote);
    put(hardState.commit);
  }
  if (configuration !== null) {
    target.writeUInt32LE(configuration.length, at);
    target.set(configuration, at + 4);
    at += 4 + configuration.length;
  }
  const first = entries[0]?.index ?? 0;
  if (entries.length > 0) put(first);
  const pieces: Uint8Array[] = [];
  let from = 0;
  for (let i = 0; i < entries.length; i++) {
    const { index, term, kind, data } = entries[i]!;
    if (index !== first + i) throw new Error(`entry ${index} cannot follow entry ${first + i - 1} in a batch`);
    writeUint53(target, term, at);
    target[at + 8] = kind;
    target.writeUInt32LE(data.length, at + 9);
    at += ENTRY_BYTES;
    if (data.length < copyBelowBytes) {
      target.set(data, at);
      at += data.length;
    } else {
      pieces.push(target.subarray(from, at), data);
      from = at;
    }
  }
  if (at > from) pieces.push(target.subarray(from, at));
  const payload = pieces.with(0, pieces[0]!.subarray(FRAME_BYTES));
  target.writeUInt32LE(encodeFill(measureFill(payload, offset + FRAME_BYTES)), FILL_OFFSET);
  let checksum = crc32(pieces[0]!.subarray(CHECKED_FROM), seed);
  for (let i = 1; i < pieces.length; i++) checksum = crc32(pieces[i]!, checksum);
  target.writeUInt32LE(checksum, CRC_OFFSET);
  return pieces;
}

/** The size of the batch whose frame starts at `offset`; null if no frame starts there. */
export function batchBytes(source: Buffer, offset: number): number | null {
  if (source.compare(MAGIC, 0, MAGIC.length, offset, offset + MAGIC.length) !== 0) return null;
  return FRAME_BYTES + source.readUInt32LE(offset + 8);
}

/** Returns the frame at `offset`, in any format, if it is complete and its CRC matches. */
export function readFrame(source: Buffer, offset: number, seed: number): Frame | null {
  if (offset + FRAME_BYTES > source.length) return null;
  const end = offset + (batchBytes(source, offset) ?? Number.POSITIVE_INFINITY);
  if (end > source.length) return null;
  const crc = crc32(source.subarray(offset + CHECKED_FROM, end), seed);
  if (crc !== source.readUInt32LE(offset + CRC_OFFSET)) return null;
  return { offset, end, sequence: readUint53(source, offset + 16), format: source.readUInt16LE(offset + 12) };
}

/**
 * Whether an interrupted write explains the invalid batch at `offset`, the last one in `source`. A batch is written over
 * zeros, so such a write leaves zeros in whole sectors, and from some byte on.
 *
 * @param mayGrowFile whether the batch can extend beyond the preallocated size, so that a crash can leave the file short
 */
export function isTorn(source: Buffer, offset: number, mayGrowFile: boolean): boolean {
  const payloadOffset = offset + FRAME_BYTES;
  // A frame spans at most two sectors, and neither its first nor its last byte is ever zero. Releases before 0.4.0 wrote
  // no fill, so their last batch always counts as torn.
  if (!source[offset] || !source[payloadOffset - 1]) return true;
  const bytes = batchBytes(source, offset);
  const fill = decodeFill(source.readUInt32LE(offset + FILL_OFFSET));
  if (bytes === null || fill === null) return false;
  if (mayGrowFile && offset + bytes > source.length) return true;
  return measureFill([source.subarray(payloadOffset)], payloadOffset) < fill;
}

/** Searches from `offset`, at any alignment, for the first valid frame with a sequence above `sequence`. */
export function findFrameAfter(source: Buffer, offset: number, seed: number, sequence: number): Frame | null {
  for (let at = source.indexOf(MAGIC, offset); at !== -1; at = source.indexOf(MAGIC, at + 1)) {
    const frame = readFrame(source, at, seed);
    if (frame !== null && frame.sequence > sequence) return frame;
  }
  return null;
}

/**
 * Decodes the batch in a frame of the current format. The batch is copied, so that its entries do not pin the whole
 * segment in memory.
 *
 * @throws RangeError if the payload is malformed. Its CRC matches, so this indicates a bug.
 */
export function readBatch(source: Buffer, frame: Frame): Batch {
  const bytes = Buffer.from(source.subarray(frame.offset, frame.end));
  const flags = bytes.readUInt16LE(14);
  const count = bytes.readUInt32LE(24);
  let at = FRAME_BYTES;
  const take = (): number => {
    const value = readUint53(bytes, at);
    at += UINT53_BYTES;
    return value;
  };
  const kept = flags & HAS_KEPT ? { base: { index: take(), term: take() }, lastIndex: take() } : null;
  const hardState = flags & HAS_HARD_STATE ? { term: take(), vote: take(), commit: take() } : null;
  let configuration: DurableConfiguration | null = null;
  if (flags & HAS_CONFIGURATION) {
    const end = at + 4 + bytes.readUInt32LE(at);
    configuration = JSON.parse(bytes.toString('utf8', at + 4, end)) as DurableConfiguration;
    at = end;
  }
  const entries: Entry[] = [];
  const first = count > 0 ? take() : 0;
  for (let i = 0; i < count; i++) {
    const end = at + ENTRY_BYTES + bytes.readUInt32LE(at + 9);
    if (end > bytes.length) throw new RangeError('an entry extends beyond its batch');
    entries.push({
      index: first + i,
      term: readUint53(bytes, at),
      kind: bytes[at + 8] as EntryKind,
      data: bytes.subarray(at + ENTRY_BYTES, end),
    });
    at = end;
  }
  if (at !== bytes.length) throw new RangeError('a batch has trailing bytes');
  return { kept, hardState, configuration, entries };
}

function flagsOf(batch: Batch): number {
  return (
    (batch.kept === null ? 0 : HAS_KEPT) |
    (batch.hardState === null ? 0 : HAS_HARD_STATE) |
    (batch.configuration === null ? 0 : HAS_CONFIGURATION)
  );
}
