/**
 * Reclaims the disk space of deleted rows (RocksDB key-value pairs). RocksDB drops them only during compaction, which
 * it triggers by write volume. A large deletion writes little and therefore triggers no compaction, especially while a
 * full disk blocks writes.
 *
 * Compaction uses space before it frees any: it rewrites the live rows, and only then removes the old files. A
 * compaction that fills the disk leaves its partial output behind and stops RocksDB permanently, so a compaction starts
 * only if it is expected to fit.
 */
import type RocksDB from 'rocksdb-native';
import { CompactionsStopped } from '../store/commands/index.ts';
import type { EngineReader, ReclaimOptions } from '../store/engine/index.ts';

/** Approximate input size of one compaction. */
const CHUNK_BYTES = 128 * 1024 * 1024;
/** RocksDB's maximum compaction size, 25 files of 64 MiB, unless a single file overlaps more. */
const MAX_COMPACTION_BYTES = 25 * 64 * 1024 * 1024;
const BOTTOM_LEVEL = 6;
const PAGE_ROWS = 1000;
const PAGE_BYTES = 4 * 1024 * 1024;

/** A key range boundary, in ASCII. Row keys start with a letter. */
type Boundary = string;
const BEGIN: Boundary = '\0';
const END: Boundary = '\x7f';

/** @returns the additional bytes that the skipped steps would have needed, as in `Engine.reclaim` */
export async function reclaimSpace(
  db: RocksDB,
  reader: EngineReader,
  { tables, spareBytes, shouldContinue }: ReclaimOptions,
): Promise<number> {
  await db.flush();
  if (await isFullyCompacted(db)) return 0;
  let missingBytes = 0;
  const ranges = tables?.map(({ from, to }) => [String.fromCharCode(...from), String.fromCharCode(...to)] as const);
  for (const [begin, end] of ranges ?? [[BEGIN, END]]) {
    for (let from = begin; from < end;) {
      const to = await endOfPiece(db, from, end);
      if (!(await shouldContinue())) return missingBytes;
      const spare = await spareBytes();
      const needed = await neededBytes(db, reader, from, to, spare);
      if (needed <= spare) {
        await assertCanCompact(db, spare);
        await db.compactRange(from, to);
      } else missingBytes = Math.max(missingBytes, needed - spare);
      from = to;
    }
  }
  return missingBytes;
}

/**
 * Throws if RocksDB has stopped compacting. After a full disk, RocksDB refuses every compaction whose input would not
 * fit in the free space, until the database is reopened. A manual compaction in that state does not return an error; it
 * crashes the process with a memory fault.
 */
async function assertCanCompact(db: RocksDB, spareBytes: number): Promise<void> {
  if (Number(await db.getProperty('rocksdb.background-errors')) === 0) return;
  const total = Number(await db.getProperty('rocksdb.live-sst-files-size'));
  if (spareBytes < 3 * total) throw new CompactionsStopped();
}

/** Whether all rows are in the bottom level, which holds no deleted rows. */
async function isFullyCompacted(db: RocksDB): Promise<boolean> {
  for (let level = 0; level < BOTTOM_LEVEL; level++) {
    if (Number(await db.getProperty(`rocksdb.num-files-at-level${level}`)) > 0) return false;
  }
  return true;
}

/**
 * Estimates the bytes that compacting this range writes before it frees any. Reads the rows only if space is scarce.
 */
async function neededBytes(
  db: RocksDB,
  reader: EngineReader,
  from: Boundary,
  to: Boundary,
  spareBytes: number,
): Promise<number> {
  const total = Number(await db.getProperty('rocksdb.live-sst-files-size'));
  const inputBytes = Math.min(total, MAX_COMPACTION_BYTES);
  if (inputBytes <= spareBytes) return inputBytes;
  const pieceBytes = await db.approximateSize(from, to);
  const leftBytes = await bytesOfRows(reader, from, to);
  // The input files also hold rows outside the range. Assume that the same fraction of those rows is live.
  return Math.ceil(inputBytes * Math.min(1, leftBytes / Math.max(1, pieceBytes)));
}

async function bytesOfRows(reader: EngineReader, from: Boundary, to: Boundary): Promise<number> {
  let bytes = 0;
  const range = { from: Buffer.from(from), to: Buffer.from(to) };
  for await (const page of reader.pages(range, { pageRows: PAGE_ROWS, pageBytes: PAGE_BYTES })) {
    for (const { key, value } of page) bytes += key.length + value.length;
  }
  return bytes;
}

/** Finds the end of the next range to compact. If possible, its size is between half and all of `CHUNK_BYTES`. */
async function endOfPiece(db: RocksDB, from: Boundary, end: Boundary): Promise<Boundary> {
  if ((await db.approximateSize(from, end)) <= CHUNK_BYTES) return end;
  let [low, high] = [from, end];
  for (;;) {
    const middle = boundaryBetween(low, high);
    if (middle === null) return high;
    const bytes = await db.approximateSize(from, middle);
    if (bytes > CHUNK_BYTES) high = middle;
    else if (bytes < CHUNK_BYTES / 2) low = middle;
    else return middle;
  }
}

/** Keys with a common prefix of this length are not split. */
const LONGEST_BOUNDARY = 64;

/** A boundary roughly midway between two others; null if it would be too long. */
export function boundaryBetween(low: Boundary, high: Boundary): Boundary | null {
  const length = Math.min(LONGEST_BOUNDARY, Math.max(low.length, high.length) + 1);
  const middle = (numberOf(low, length) + numberOf(high, length)) >> 1n;
  let boundary = '';
  for (let shift = BigInt(7 * (length - 1)); shift >= 0n; shift -= 7n) {
    boundary += String.fromCharCode(Number((middle >> shift) & 0x7fn));
  }
  return low < boundary && boundary < high ? boundary : null;
}

/** Interprets the boundary as a base-128 number. */
function numberOf(boundary: Boundary, length: number): bigint {
  let number = 0n;
  for (let at = 0; at < length; at++) {
    number = (number << 7n) | BigInt(at < boundary.length ? boundary.charCodeAt(at) : 0);
  }
  return number;
}
