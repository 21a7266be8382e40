/**
 * Reads the records of etcd's write-ahead log (WAL). A segment is a file of frames, followed by preallocated zeros:
 *
 *   frame   record size u56 · padding u8 (0x80 + its size, or 0) · record · padding to a multiple of 8 bytes
 *   record  a protobuf message: 1 type · 2 CRC-32C of the data of this and all earlier records · 3 data
 */
import { join } from 'node:path';
import type { DiskFile } from '../../data-directory/disk.ts';
import { systemDisk } from '../../data-directory/system-disk.ts';
import { MalformedMessage, ProtoReader } from '../../etcd/proto/reader.ts';
import { crc32c } from './crc32c.ts';
import { ImportRefused, REPLACE_OR_RESTORE } from './import-refused.ts';

export type Segment = { readonly path: string; readonly sequence: number; readonly firstIndex: number };

export const RecordType = { Metadata: 1, Entry: 2, HardState: 3, Checksum: 4, Snapshot: 5 } as const;

export type WalRecord = {
  readonly type: number;
  readonly data: Buffer;
  /** The offsets of the record's frame in its segment. */
  readonly start: number;
  readonly end: number;
};

type Decoded = { readonly type: number; readonly crc: number; readonly data: Buffer } | 'WrongSize' | null;

const SEGMENT_NAME = /^([0-9a-f]{16})-([0-9a-f]{16})\.wal$/;
const LENGTH_BYTES = 8;
const SECTOR_BYTES = 512;
const READ_BYTES = 1 << 20;
const ZEROS = Buffer.alloc(READ_BYTES);

/** The segments in order, or none if the directory does not exist. */
export async function listSegments(directory: string): Promise<Segment[]> {
  const names = await systemDisk.list(directory).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw error;
  });
  return names.flatMap((name) => {
    const [, sequence, firstIndex] = SEGMENT_NAME.exec(name) ?? [];
    if (sequence === undefined) return [];
    return { path: join(directory, name), sequence: Number(`0x${sequence}`), firstIndex: Number(`0x${firstIndex}`) };
  });
}

/**
 * Yields the verified records of consecutive segments. A torn record at the very end is ignored: etcd had not synced
 * it, and so had not acknowledged it.
 *
 * @throws ImportRefused if a segment is missing or damaged
 */
export async function* readRecords(segments: readonly Segment[]): AsyncGenerator<WalRecord, void, undefined> {
  let crc: number | null = null;
  for (const [n, { path, sequence }] of segments.entries()) {
    if (sequence !== segments[0]!.sequence + n) throw damaged(path, 0, 'the preceding segment is missing');
    const file = await systemDisk.open(path, 'read');
    try {
      const reader = new BufferedReader(file, await file.size());
      for (let start = 0; ;) {
        const { size, body, end } = await readFrame(reader, start);
        const record: Decoded = size === 0 ? null : decodeRecord(body, size, crc);
        if (record === 'WrongSize') throw damaged(path, start, 'a record has the wrong size');
        if (record === null || end > reader.sizeBytes) {
          const isTorn = n === segments.length - 1 && (end > reader.sizeBytes || hasZeroSector(body, start));
          if (size > 0 && !isTorn) throw damaged(path, start, 'a record does not match its checksum');
          // Refuse if data follows. etcd would discard that data, but it may hold acknowledged writes.
          if (!(await reader.isZeroFrom(end))) throw damaged(path, start, 'more data follows an incomplete record');
          break;
        }
        crc = record.crc;
        yield { type: record.type, data: record.data, start, end };
        start = end;
      }
    } finally {
      await file.close();
    }
  }
}

/** `body` includes the padding, and is shorter than `size` if the file ends early. */
async function readFrame(reader: BufferedReader, start: number): Promise<{ size: number; body: Buffer; end: number }> {
  const length = await reader.read(start, LENGTH_BYTES);
  const bodyStart = start + LENGTH_BYTES;
  if (length.length < LENGTH_BYTES) return { size: 0, body: length, end: bodyStart };
  const size = Number(BigInt.asUintN(56, length.readBigUInt64LE(0)));
  const padded = size + (length[7]! & 0x80 ? length[7]! & 7 : 0);
  return { size, body: await reader.read(bodyStart, padded), end: bodyStart + padded };
}

/**
 * Returns null if the record is malformed or fails its checksum. Returns `WrongSize` if the record is intact but
 * shorter than its frame says. A torn write cannot cause that, so it always means corruption.
 *
 * @param previous the checksum so far, or null before the first record
 */
function decodeRecord(body: Buffer, size: number, previous: number | null): Decoded {
  try {
    const reader = new ProtoReader(body.subarray(0, size));
    const type = reader.tag() === 8 ? reader.integer() : 0;
    if (reader.tag() !== 16) return null;
    const crc = reader.integer();
    const data = reader.tag() === 26 ? reader.bytes() : body.subarray(size);
    if (type === RecordType.Checksum) return crc === (previous ?? crc) ? { type, crc, data } : null;
    if (previous === null || crc32c(data, previous) !== crc) return null;
    return data.byteOffset + data.length < body.byteOffset + size ? 'WrongSize' : { type, crc, data };
  } catch (error) {
    if (error instanceof MalformedMessage) return null;
    throw error;
  }
}

/** Whether a disk sector of the frame's body was never written. */
function hasZeroSector(body: Buffer, frameStart: number): boolean {
  for (let from = 0; from < body.length;) {
    const to = from + SECTOR_BYTES - ((frameStart + LENGTH_BYTES + from) % SECTOR_BYTES);
    if (isZero(body.subarray(from, to))) return true;
    from = to;
  }
  return false;
}

function isZero(bytes: Buffer): boolean {
  return bytes.equals(ZEROS.subarray(0, bytes.length));
}

function damaged(path: string, offset: number, what: string): ImportRefused {
  return new ImportRefused(
    `${path} is damaged at byte ${offset}: ${what}. ${REPLACE_OR_RESTORE}. If etcd ` +
      'itself starts on a copy of this directory, check its data, stop it with SIGTERM, and start Quorate on that copy',
  );
}

/** Reads the file in large blocks to serve small reads. Read positions must not decrease. */
class BufferedReader {
  readonly #file: DiskFile;
  readonly sizeBytes: number;
  #buffer: Buffer = Buffer.alloc(0);
  #bufferStart = 0;

  constructor(file: DiskFile, sizeBytes: number) {
    this.#file = file;
    this.sizeBytes = sizeBytes;
  }

  /** Returns fewer bytes at the end of the file. */
  async read(position: number, length: number): Promise<Buffer> {
    const available = Math.max(0, Math.min(length, this.sizeBytes - position));
    if (position + available > this.#bufferStart + this.#buffer.length) {
      this.#buffer = await this.#file.read(position, Math.max(available, READ_BYTES));
      this.#bufferStart = position;
    }
    return this.#buffer.subarray(position - this.#bufferStart, position - this.#bufferStart + available);
  }

  async isZeroFrom(position: number): Promise<boolean> {
    for (let at = position; at < this.sizeBytes; at += READ_BYTES) {
      if (!isZero(await this.read(at, READ_BYTES))) return false;
    }
    return true;
  }
}
