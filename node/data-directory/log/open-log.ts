/**
 * Reads the log at startup, and accepts only what a crash can leave: consecutive, intact segments. The last written
 * segment may end in one torn batch, and may be followed by empty segments.
 */
import { DataDamaged, NewerFormat } from '../errors.ts';
import type { RestoredLog } from '../types.ts';
import { LOG_FORMAT } from './batch-codec.ts';
import { Replay } from './replay.ts';
import { lastNonZero, type SegmentScan, scanSegment, validBatches } from './scan-segment.ts';
import { type LogOptions, type OpenSegment, segmentNumber, segmentPath } from './segment-file.ts';
import { batchSeed, decodeSegmentHeader, SEGMENT_HEADER_BYTES, type SegmentHeader } from './segment-header.ts';
import { Inventory } from './segment-inventory.ts';
import { SegmentLog } from './segment-log.ts';

export type OpenedLog = { readonly log: SegmentLog; readonly restored: RestoredLog };

/**
 * @throws DataDamaged
 * @throws NewerFormat
 */
export async function openLog(options: LogOptions): Promise<OpenedLog> {
  const { disk, directory } = options;
  const numbers = await listSegments(options);
  const written = numbers.slice(0, await countWritten(options, numbers));
  for (const number of numbers.slice(written.length, -1)) await checkUnwritten(options, number);
  if (written.length === 0 && numbers[0] !== undefined && numbers[0] !== 1) {
    throw new DataDamaged(segmentPath(directory, numbers[0]), 0, 'the oldest segment is empty');
  }
  const replay = new Replay();
  const inventory = new Inventory();
  let lastSequence: number | null = (written[0] ?? 1) === 1 ? 0 : null;
  let last: ScannedSegment | null = null;
  for (const number of written) {
    const segment = await scan(options, number, lastSequence, number === written.at(-1));
    if (segment.scan.tornEnd > segment.scan.end) await cleanTornTail(options, segment);
    // A segment with no batches held only a torn one, which has been erased. Only the newest segment can be in this
    // state.
    if (segment.scan.batches.length === 0) break;
    inventory.begin({ number, after: segment.scan.batches[0]!.batch.kept?.lastIndex ?? 0 });
    replayAll(segment, replay, inventory);
    lastSequence = segment.scan.lastSequence;
    last = segment;
  }
  const restored = orDamaged(directory, 0, () => replay.finish());
  const active = last === null ? null : await reopen(options, last);
  if (active !== null) await disk.syncDirectory(directory);
  await removeSpares(options, numbers, (last?.number ?? 0) + 2);
  const found = { state: replay.state, inventory, lastSequence: lastSequence ?? 0, active };
  return { log: new SegmentLog(options, found), restored };
}

/**
 * Reads a damaged log up to its first invalid batch, and changes no file. Later batches may have been acknowledged, so
 * only a salvage may use the result.
 *
 * @throws DataDamaged if even that part is unreadable
 */
export async function readLogUntilDamage(options: LogOptions): Promise<RestoredLog> {
  const replay = new Replay();
  let previousSequence: number | null = null;
  for (const number of await listSegments(options)) {
    const file = segmentPath(options.directory, number);
    const bytes = await readWhole(options, file);
    checkHeader(options, file, number, bytes);
    const { batches, lastSequence, end } = validBatches({ file, bytes, seed: batchSeed(bytes), previousSequence });
    for (const { batch, offset } of batches) orDamaged(file, offset, () => replay.add(batch));
    if (lastNonZero(bytes, end) > end) break;
    previousSequence = lastSequence;
  }
  return orDamaged(options.directory, 0, () => replay.finish());
}

type ScannedSegment = {
  readonly number: number;
  readonly path: string;
  readonly bytes: Buffer;
  readonly seed: number;
  readonly sizeBytes: number;
  readonly scan: SegmentScan;
};

async function listSegments({ disk, directory }: LogOptions): Promise<number[]> {
  let names: string[];
  try {
    names = await disk.list(directory);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
  const numbers = names.map(segmentNumber).filter((number) => number !== null);
  for (const [at, number] of numbers.entries()) {
    const expected = numbers[0]! + at;
    if (number !== expected) throw new DataDamaged(segmentPath(directory, expected), 0, 'this segment is missing');
  }
  return numbers;
}

/** Counts the segments up to the newest one that holds a complete or partial batch. */
async function countWritten(options: LogOptions, numbers: readonly number[]): Promise<number> {
  for (let count = numbers.length; count > 0; count--) {
    const bytes = await readWhole(options, segmentPath(options.directory, numbers[count - 1]!));
    if (lastNonZero(bytes, SEGMENT_HEADER_BYTES) > SEGMENT_HEADER_BYTES) return count;
  }
  return 0;
}

/**
 * Checks that an empty segment is fully preallocated. Only the last segment is exempt, because each segment is
 * preallocated in full before the next one is created.
 */
async function checkUnwritten(options: LogOptions, number: number): Promise<void> {
  const path = segmentPath(options.directory, number);
  checkHeader(options, path, number, await readWhole(options, path));
}

async function scan(
  options: LogOptions,
  number: number,
  previousSequence: number | null,
  isNewest: boolean,
): Promise<ScannedSegment> {
  const path = segmentPath(options.directory, number);
  const bytes = await readWhole(options, path);
  const { sizeBytes } = checkHeader(options, path, number, bytes);
  const seed = batchSeed(bytes);
  return {
    number,
    path,
    bytes,
    seed,
    sizeBytes,
    scan: scanSegment({ file: path, bytes, seed, previousSequence, isNewest }),
  };
}

function checkHeader({ incarnation }: LogOptions, path: string, number: number, bytes: Buffer): SegmentHeader {
  const header = decodeSegmentHeader(bytes);
  if (header === null) throw new DataDamaged(path, 0, 'the segment header is corrupt');
  if (header.format > LOG_FORMAT) throw new NewerFormat(path, header.format, LOG_FORMAT);
  if (header.number !== number) throw new DataDamaged(path, 0, `the file contains segment ${header.number}`);
  if (bytes.length < header.sizeBytes) {
    throw new DataDamaged(path, bytes.length, `the file is truncated: it was ${header.sizeBytes} bytes long`);
  }
  if (header.incarnation !== incarnation) {
    throw new DataDamaged(
      path,
      0,
      `the file belongs to incarnation ${header.incarnation}, but the data directory to ${incarnation}`,
    );
  }
  return header;
}

function replayAll({ path, scan: { batches } }: ScannedSegment, replay: Replay, inventory: Inventory): void {
  for (const { batch, offset, end } of batches) {
    orDamaged(path, offset, () => replay.add(batch));
    inventory.add(batch, end - offset);
  }
}

/**
 * Removes surplus empty segments. A crash can leave two: the next segment to write, and the one that was being
 * preallocated after it. The log will preallocate the first again, and deletes it if that fails. The second must be
 * gone by then, or the segment numbers would have a gap.
 */
async function removeSpares({ disk, directory }: LogOptions, numbers: readonly number[], from: number): Promise<void> {
  for (const number of numbers.filter((found) => found >= from).reverse()) {
    await disk.remove(segmentPath(directory, number));
    await disk.syncDirectory(directory);
  }
}

/**
 * Durably erases a torn batch before anything is appended. Otherwise a shorter batch would overwrite only its start,
 * and leave the rest on disk.
 */
async function cleanTornTail({ disk, log }: LogOptions, { path, scan }: ScannedSegment): Promise<void> {
  const { end, tornEnd } = scan;
  log?.('warn', 'torn_batch_discarded', { file: path, offset: end, bytes: tornEnd - end });
  const file = await disk.open(path, 'write');
  try {
    await file.write([Buffer.alloc(tornEnd - end)], end);
    await file.sync();
  } finally {
    await file.close();
  }
}

/**
 * Opens the last segment for writing. If the process died before its fsync, the data just read may be only in the page
 * cache. Another fsync is not enough, because a failed fsync marks those pages clean. Only the last batch can be
 * affected, so it is rewritten and synced.
 */
async function reopen(
  { disk }: LogOptions,
  { number, path, bytes, seed, sizeBytes, scan }: ScannedSegment,
): Promise<OpenSegment> {
  const last = scan.batches.at(-1)!;
  const file = await disk.open(path, 'write');
  await file.write([bytes.subarray(last.offset, last.end)], last.offset);
  await file.sync();
  return { number, file, seed, sizeBytes, position: scan.end, allocatedBytes: 0 };
}

async function readWhole({ disk }: LogOptions, path: string): Promise<Buffer> {
  const file = await disk.open(path, 'read');
  try {
    return await file.read(0, await file.size());
  } finally {
    await file.close();
  }
}

function orDamaged<T>(file: string, offset: number, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new DataDamaged(file, offset, (error as Error).message, { cause: error });
  }
}
