/** Finds out which backups are encrypted, and keeps plain text out of a destination that uses encryption. */
import { readKeyId } from '../archive/archive.ts';
import { type ArchiveKeys, keyId } from '../archive/encryption.ts';
import { takenAtOf } from '../catalog/backup-id.ts';
import { Catalog, clustersAt } from '../catalog/catalog.ts';
import type { BackupRecord } from '../catalog/record.ts';
import { type Destination, StoreUnavailable } from '../destination/types.ts';
import { PermanentError } from '../error.ts';
import { timelineNumbers } from '../timelines/timelines.ts';

type StoredBackup = { readonly catalog: Catalog; readonly id: string; readonly takenMs: number };

/**
 * Refuses to write without a key if the destination's newest backup is encrypted. The backups of all clusters count,
 * because a restore changes the cluster ID.
 * @throws PermanentError, StoreUnavailable
 */
export async function assertMayWrite(destination: Destination, keys: ArchiveKeys): Promise<void> {
  const newest = await findBackupThatNeedsKey(destination, keys);
  if (newest === null) return;
  throw new PermanentError(
    `the destination's newest backup, ${newest.id} of cluster ${newest.catalog.clusterId}, is encrypted, but no key was given: ` +
      'set --encryption-key-file, or encryptionSecretName on Kubernetes. For unencrypted backups, use another directory or prefix',
  );
}

/** The backup because of which `assertMayWrite` refuses; null if there is none. */
export async function findBackupThatNeedsKey(
  destination: Destination,
  keys: ArchiveKeys,
): Promise<StoredBackup | null> {
  if (keys.length > 0) return null;
  const all = await backupsAt(destination);
  const newestMs = all.reduce((newest, { takenMs }) => Math.max(newest, takenMs), 0);
  // An ID has whole seconds, so several backups can be the newest.
  for (const backup of all.filter(({ takenMs }) => takenMs === newestMs)) {
    const record = await unlessUnreadable(backup.catalog.record(backup.id));
    if (record?.encrypted ?? (await readEncrypted(backup.catalog, backup.id))) return backup;
  }
  return null;
}

/** The ID of the backup's key, if the catalog's keys lack it. Null also if the snapshot cannot be read. */
export async function findMissingKey(catalog: Catalog, { id, encrypted }: BackupRecord): Promise<string | null> {
  if (encrypted === false) return null;
  const needed = await unlessUnreadable(readKeyId(catalog.destination.read(catalog.snapshotName(id))));
  return catalog.keys.some((key) => keyId(key) === needed) ? null : needed;
}

/** Adds the field `encrypted` to a record that lacks it, unless the snapshot cannot be read. */
export async function withEncrypted(catalog: Catalog, record: BackupRecord): Promise<BackupRecord> {
  const encrypted = record.encrypted ?? (await readEncrypted(catalog, record.id));
  return encrypted === null ? record : { ...record, encrypted };
}

async function backupsAt(destination: Destination): Promise<readonly StoredBackup[]> {
  const clusters = (await unlessUnreadable(clustersAt(destination))) ?? [];
  const found = await Promise.all(clusters.map((id) => unlessUnreadable(backupsOf(new Catalog(destination, id)))));
  return found.flatMap((backups) => backups ?? []);
}

async function backupsOf(cluster: Catalog): Promise<readonly StoredBackup[]> {
  const found = await Promise.all(
    (await timelineNumbers(cluster)).map(async (number) => {
      const catalog = cluster.onTimeline(number);
      return (await catalog.ids()).map((id) => ({ catalog, id, takenMs: takenAtOf(id)?.getTime() || 0 }));
    }),
  );
  return found.flat();
}

function readEncrypted(catalog: Catalog, id: string): Promise<boolean | null> {
  return unlessUnreadable(readKeyId(catalog.destination.read(catalog.snapshotName(id))).then((key) => key !== null));
}

/** A damaged, archived or forbidden object must not prevent new backups. After an outage, the check is repeated. */
async function unlessUnreadable<T>(reading: Promise<T>): Promise<T | null> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof StoreUnavailable) throw error;
    return null;
  }
}
