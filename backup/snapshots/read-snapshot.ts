/** Reads a stored snapshot chunk by chunk, and returns a summary at the end. */
import { createHash } from 'node:crypto';
import { SnapshotDamaged } from '../../node/data-directory/errors.ts';
import type { SnapshotSummary } from '../../node/data-directory/snapshot-format/snapshot-chain.ts';
import { type VerifiedChunk, verifiedChunks } from '../../node/data-directory/snapshot-format/verified-chunks.ts';
import { unpack } from '../archive/archive.ts';
import type { Catalog } from '../catalog/catalog.ts';
import type { BackupRecord } from '../catalog/record.ts';
import { ObjectMissing } from '../destination/types.ts';
import { BackupError, ObjectCorrupt } from '../error.ts';

export type StoredSnapshot = {
  readonly snapshot: SnapshotSummary;
  /** The size and SHA-256 of the stored object. */
  readonly storedBytes: number;
  readonly storedSha256: string;
};

/** A backup's snapshot is corrupt, missing or replaced. Unlike an outage or a missing key, this affects no other backup. */
export class BackupDamaged extends BackupError {}

/** @throws BackupDamaged, BackupError */
export async function* readSnapshot(
  catalog: Catalog,
  id: string,
): AsyncGenerator<VerifiedChunk, StoredSnapshot, undefined> {
  const name = catalog.snapshotName(id);
  const digest = createHash('sha256');
  let storedBytes = 0;
  const object = async function* (): AsyncGenerator<Uint8Array, void> {
    for await (const piece of catalog.destination.read(name)) {
      digest.update(piece);
      storedBytes += piece.length;
      yield piece;
    }
  };
  try {
    const snapshot = yield* verifiedChunks(unpack(object(), catalog.keys));
    return { snapshot, storedBytes, storedSha256: digest.digest('hex') };
  } catch (error) {
    if (error instanceof ObjectCorrupt || error instanceof ObjectMissing || error instanceof SnapshotDamaged)
      throw new BackupDamaged(`cannot read ${name}: ${error.message}`, { cause: error });
    if (!(error instanceof BackupError)) throw error;
    throw new BackupError(`cannot read ${name}: ${error.message}`, { cause: error });
  }
}

/**
 * Reads a backup like `readSnapshot`.
 * @throws BackupDamaged also if the object is intact but is not the one that was verified
 */
export async function* readBackup(
  catalog: Catalog,
  record: BackupRecord,
): AsyncGenerator<VerifiedChunk, StoredSnapshot, undefined> {
  const stored = yield* readSnapshot(catalog, record.id);
  if (stored.storedSha256 === record.stored_sha256) return stored;
  throw new BackupDamaged(`${catalog.snapshotName(record.id)} was replaced after it was verified`);
}
