/** Reads compressed snapshots: k3s and RKE2 zip theirs, and Gardener and many backup scripts use gzip. */
import { createReadStream, createWriteStream } from 'node:fs';
import { PassThrough, type Transform } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createInflateRaw } from 'node:zlib';
import { SnapshotDamaged } from '../../data-directory/errors.ts';
import { withReadOnlyFile } from '../../data-directory/system-disk.ts';
import { onlyZipEntry, type ZipEntry } from './zip-entry.ts';

export type Compression = 'gzip' | 'zip';

const MAGIC: Readonly<Record<Compression, string>> = { gzip: '\x1f\x8b\x08', zip: 'PK\x03\x04' };
const ZLIB_OPTIONS = { chunkSize: 256 * 1024 };

/** Detects the compression from the first bytes, regardless of the file name. Null for an uncompressed file. */
export async function compressionOf(path: string): Promise<Compression | null> {
  const head = (await withReadOnlyFile(path, (file) => file.read(0, 4))).toString('latin1');
  return (['gzip', 'zip'] as const).find((compression) => head.startsWith(MAGIC[compression])) ?? null;
}

/**
 * Decompresses a file as a stream. The CRC of a zip entry is not checked, because the caller verifies the snapshot's
 * own hash.
 * @param to the file to create, which must not exist. The caller removes it, even after a failure.
 * @throws SnapshotDamaged
 */
export async function decompress(
  from: string,
  compression: Compression,
  to: string,
  signal?: AbortSignal,
): Promise<void> {
  try {
    const entry = compression === 'zip' ? await withReadOnlyFile(from, onlyZipEntry) : null;
    const input = createReadStream(
      from,
      entry === null ? {} : { start: entry.start, end: entry.start + entry.sizeBytes - 1 },
    );
    const output = createWriteStream(to, { flags: 'wx', mode: 0o600, flush: true });
    await pipeline(input, decoderOf(entry), output, { signal });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const isZlibError = code?.startsWith('Z_') === true;
    if (!isZlibError && !(error instanceof SnapshotDamaged)) throw error;
    const problem = isZlibError ? `${message}. Copy it again` : message;
    throw new SnapshotDamaged(`cannot decompress the ${compression} file ${from}: ${problem}`, { cause: error });
  }
}

/** @param entry the zip entry; null for gzip */
function decoderOf(entry: ZipEntry | null): Transform {
  if (entry === null) return createGunzip(ZLIB_OPTIONS);
  return entry.isDeflated ? createInflateRaw(ZLIB_OPTIONS) : new PassThrough();
}
