/** Naming and preallocation of the Raft log's segment files. */
import { dirname, join } from 'node:path';
import type { Disk, DiskFile } from '../disk.ts';
import { isDiskFull } from '../errors.ts';
import type { Incarnation } from '../types.ts';
import { LOG_FORMAT } from './batch-codec.ts';
import { batchSeed, encodeSegmentHeader, SEGMENT_HEADER_BYTES } from './segment-header.ts';

export type LogOptions = {
  readonly disk: Disk;
  readonly directory: string;
  readonly incarnation: Incarnation;
  /** A larger batch gets a segment of its own. */
  readonly maxSegmentBytes: number;
  /** Maximum size of the truncated segments that are retained for log archiving; null for the default. */
  readonly maxArchiveBytes: number | null;
  /**
   * The index of the last bootstrap, snapshot installation or recovery. Entries on disk up to this index may not be the
   * ones that produced the current state.
   */
  readonly beganAfter: number;
  /** Reports a torn batch that is discarded. */
  readonly log?: StorageLog | undefined;
};

export type StorageLog = (level: 'warn', event: string, fields: Readonly<Record<string, string | number>>) => void;

/** A segment that batches are written to. */
export type OpenSegment = {
  readonly number: number;
  readonly file: DiskFile;
  readonly seed: number;
  /** A batch that would extend past this size goes to the next segment. */
  readonly sizeBytes: number;
  /** Offset at which the next batch begins. */
  position: number;
  /** The file may be sparse after this offset and after `position`. */
  allocatedBytes: number;
};

/** Below this much free space, the log needs the reservation, so that deletes and votes succeed on a full disk. */
const AMPLE_FREE_SEGMENTS = 64;
/** Below this much, a late reservation would take the space that RocksDB needs. */
const SCARCE_FREE_SEGMENTS = 4;

const NAME = /^(\d{10})\.segment$/;

export function segmentName(number: number): string {
  return `${String(number).padStart(10, '0')}.segment`;
}

export function segmentPath(directory: string, number: number): string {
  return join(directory, segmentName(number));
}

/** Parses a segment number from a file name; null for any other file. */
export function segmentNumber(name: string): number | null {
  const digits = NAME.exec(name)?.[1];
  return digits === undefined ? null : Number(digits);
}

/**
 * Preallocates a segment: writes its header, fills it with zeros, and syncs the file and its directory. Appends then
 * change no metadata, and succeed even if the disk fills up. Reuses an unwritten file left by an earlier process.
 *
 * @param isAwaited whether an append is waiting for the segment
 * @param expectsLargeBatches whether the zeros would cost more than the metadata. If the disk has ample space, the file
 * is then sparse, which reads as zeros too.
 */
export async function prepareSegment(
  options: LogOptions,
  number: number,
  isAwaited: () => boolean,
  expectsLargeBatches = false,
): Promise<OpenSegment> {
  const { disk, directory, incarnation, maxSegmentBytes } = options;
  const path = segmentPath(directory, number);
  const file = await openOrCreate(disk, path);
  let header: Buffer;
  let sizeBytes: number;
  let allocatedBytes: number;
  try {
    const presentBytes = await file.size();
    sizeBytes = Math.max(maxSegmentBytes, presentBytes);
    header = encodeSegmentHeader({ format: LOG_FORMAT, number, incarnation, sizeBytes });
    await file.write([header], 0);
    const isSparse = expectsLargeBatches && (await disk.freeBytes(directory)) >= AMPLE_FREE_SEGMENTS * sizeBytes;
    if (isSparse) await file.truncate(sizeBytes);
    else await fillWithZeros(file, Math.max(SEGMENT_HEADER_BYTES, presentBytes), sizeBytes, isAwaited);
    // The length of an earlier process's file says nothing about its allocation.
    allocatedBytes = isSparse || presentBytes > SEGMENT_HEADER_BYTES ? 0 : sizeBytes;
    await file.sync();
    await disk.syncDirectory(directory);
  } catch (error) {
    await file.close();
    // Remove the file to free its space, because the disk may be full. If that also fails, report the original error.
    await disk.remove(path).catch(() => {});
    throw error;
  }
  return { number, file, seed: batchSeed(header), sizeBytes, position: SEGMENT_HEADER_BYTES, allocatedBytes };
}

/** Whether sparse segments should get their space now. */
export function isAllocationDue({ maxSegmentBytes }: LogOptions, freeBytes: number): boolean {
  return freeBytes < AMPLE_FREE_SEGMENTS * maxSegmentBytes && freeBytes >= SCARCE_FREE_SEGMENTS * maxSegmentBytes;
}

/**
 * Writes zeros over the next part of a segment that may be sparse. No append may run at the same time.
 * @returns false if the disk is full
 */
export async function allocateStep(segment: OpenSegment): Promise<boolean> {
  const from = Math.max(segment.position, segment.allocatedBytes);
  const to = Math.min(from + ZEROS.length, segment.sizeBytes);
  try {
    if (from < to) await segment.file.write([ZEROS.subarray(0, to - from)], from);
  } catch (error) {
    if (isDiskFull(error)) return false;
    throw error;
  }
  await segment.file.sync();
  segment.allocatedBytes = to;
  return true;
}

export async function makeLogDirectory(disk: Disk, directory: string): Promise<void> {
  await disk.makeDirectory(directory);
  await disk.syncDirectory(dirname(directory));
}

const ZEROS = Buffer.alloc(1024 * 1024);

/**
 * Syncs in steps, so that the log's own fsyncs never wait behind a whole segment of zeros. Once an append is waiting, the
 * rest is one step, because each step needs two iterations of the event loop, which are slow on a busy member.
 */
async function fillWithZeros(file: DiskFile, from: number, to: number, isAwaited: () => boolean): Promise<void> {
  for (let at = from; at < to;) {
    const stepBytes = isAwaited() ? to - at : Math.min(ZEROS.length, to - at);
    const length = Math.ceil(stepBytes / ZEROS.length);
    await file.write(
      Array.from({ length }, (_, n) => ZEROS.subarray(0, stepBytes - n * ZEROS.length)),
      at,
    );
    await file.sync();
    at += stepBytes;
  }
}

async function openOrCreate(disk: Disk, path: string): Promise<DiskFile> {
  try {
    return await disk.open(path, 'create');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    return disk.open(path, 'write');
  }
}
