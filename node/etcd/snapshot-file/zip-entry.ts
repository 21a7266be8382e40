/** Locates the only file in a zip archive through the central directory (PKWARE APPNOTE 4.3), including zip64. */
import type { DiskFile } from '../../storage/disk.ts';
import { SnapshotDamaged } from '../../storage/errors.ts';

export type ZipEntry = {
  /** Offset and size of the entry's data in the archive. */
  readonly start: number;
  readonly sizeBytes: number;
  readonly isDeflated: boolean;
};

const END_SIGNATURE = Buffer.from('PK\x05\x06', 'latin1');
const END_BYTES = 22;
const MAX_COMMENT_BYTES = 0xffff;
const ZIP64_LOCATOR_SIGNATURE = 0x0706_4b50;
const ZIP64_LOCATOR_BYTES = 20;
const ZIP64_END_BYTES = 56;
const ZIP64_EXTRA_ID = 1;
/** A 32-bit field with this value has its real value in the zip64 extra field. */
const IN_ZIP64 = 0xffff_ffff;
const CENTRAL_HEADER_BYTES = 46;
const LOCAL_HEADER_BYTES = 30;
/** An archive with one snapshot has a directory of a few hundred bytes. */
const MAX_DIRECTORY_BYTES = 1 << 20;
const STORED = 0;
const DEFLATED = 8;

/** @throws SnapshotDamaged with a message that does not name the archive */
export async function onlyZipEntry(archive: DiskFile): Promise<ZipEntry> {
  try {
    const headers = [...centralHeaders(await readCentralDirectory(archive))];
    // The macOS archiver adds a metadata entry for each file.
    const files = headers.filter((header) => !/\/$|^__MACOSX\//.test(nameOf(header)));
    if (files.length !== 1) {
      throw new SnapshotDamaged(
        `it holds ${files.length} files instead of one. Extract the snapshot and use that file`,
      );
    }
    return await locate(archive, files[0]!);
  } catch (error) {
    // Buffer throws this when an offset or length in the archive points outside of what was read.
    throw error instanceof RangeError ? damaged() : error;
  }
}

async function readCentralDirectory(archive: DiskFile): Promise<Buffer> {
  const archiveBytes = await archive.size();
  const tailBytes = Math.min(archiveBytes, ZIP64_LOCATOR_BYTES + END_BYTES + MAX_COMMENT_BYTES);
  const tail = await archive.read(archiveBytes - tailBytes, tailBytes);
  const end = tail.lastIndexOf(END_SIGNATURE);
  const locator = end - ZIP64_LOCATOR_BYTES;
  if (locator < 0) throw damaged();
  let [sizeBytes, start] = [tail.readUInt32LE(end + 12), tail.readUInt32LE(end + 16)];
  if (tail.readUInt32LE(locator) === ZIP64_LOCATOR_SIGNATURE) {
    const end64 = await archive.read(u64(tail, locator + 8), ZIP64_END_BYTES);
    [sizeBytes, start] = [u64(end64, 40), u64(end64, 48)];
  }
  if (sizeBytes > MAX_DIRECTORY_BYTES || start + sizeBytes > archiveBytes) throw damaged();
  return archive.read(start, sizeBytes);
}

function* centralHeaders(directory: Buffer): Iterable<Buffer> {
  for (let at = 0; at < directory.length; ) {
    const variableBytes = [28, 30, 32].reduce((sum, field) => sum + directory.readUInt16LE(at + field), 0);
    const end = at + CENTRAL_HEADER_BYTES + variableBytes;
    yield directory.subarray(at, end);
    at = end;
  }
}

function nameOf(header: Buffer): string {
  return header.toString('utf8', CENTRAL_HEADER_BYTES, CENTRAL_HEADER_BYTES + header.readUInt16LE(28));
}

async function locate(archive: DiskFile, header: Buffer): Promise<ZipEntry> {
  const isEncrypted = (header.readUInt16LE(8) & 1) !== 0;
  const method = header.readUInt16LE(10);
  if (isEncrypted || (method !== STORED && method !== DEFLATED)) {
    const problem = isEncrypted ? 'is encrypted' : `uses compression method ${method}`;
    throw new SnapshotDamaged(`it ${problem}. Extract the snapshot and use that file`);
  }
  // The zip64 field holds only the values that overflow, in this order: original size, compressed size, offset.
  const overflow = zip64Field(header);
  let used = 0;
  const [, sizeBytes = 0, offset = 0] = [24, 20, 42].map((field) => {
    const value = header.readUInt32LE(field);
    return value === IN_ZIP64 ? u64(overflow, 8 * used++) : value;
  });
  const local = await archive.read(offset, LOCAL_HEADER_BYTES);
  const start = offset + LOCAL_HEADER_BYTES + local.readUInt16LE(26) + local.readUInt16LE(28);
  if (sizeBytes === 0 || start + sizeBytes > (await archive.size())) throw damaged();
  return { start, sizeBytes, isDeflated: method === DEFLATED };
}

function zip64Field(header: Buffer): Buffer {
  const from = CENTRAL_HEADER_BYTES + header.readUInt16LE(28);
  const extra = header.subarray(from, from + header.readUInt16LE(30));
  for (let at = 0; at + 4 <= extra.length; at += 4 + extra.readUInt16LE(at + 2)) {
    if (extra.readUInt16LE(at) === ZIP64_EXTRA_ID) return extra.subarray(at + 4);
  }
  return Buffer.alloc(0);
}

function u64(bytes: Buffer, at: number): number {
  const value = Number(bytes.readBigUInt64LE(at));
  if (!Number.isSafeInteger(value)) throw damaged();
  return value;
}

function damaged(): SnapshotDamaged {
  return new SnapshotDamaged('it is truncated or damaged. Copy it again');
}
