import { createWriteStream } from 'node:fs';
import { dirname } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { Catalog } from '../catalog/catalog.ts';
import type { BackupRecord } from '../catalog/record.ts';
import { ifDiskIsFull } from '../full-disk.ts';
import { readBackup } from './read-snapshot.ts';

/**
 * Writes a backup's snapshot durably to a new file, which is valid only if the call succeeds.
 * @throws BackupDamaged if the backup has changed since it was verified
 */
export async function restoreSnapshotFile(catalog: Catalog, record: BackupRecord, file: string): Promise<void> {
  const bytes = async function* (): AsyncGenerator<Uint8Array, void> {
    const chunks = readBackup(catalog, record);
    for await (const chunk of chunks) yield chunk.bytes;
  };
  await writeSnapshotFile(bytes(), file, record.size_bytes);
}

/** @param sizeBytes the approximate size of the snapshot */
export async function writeSnapshotFile(
  bytes: AsyncIterable<Uint8Array>,
  file: string,
  sizeBytes: number,
): Promise<void> {
  try {
    await pipeline(bytes, createWriteStream(file, { flags: 'wx', mode: 0o600, flush: true }));
  } catch (error) {
    throw ifDiskIsFull(error, `${dirname(file)}: not enough disk space for a snapshot of ${sizeBytes} bytes`);
  }
}
