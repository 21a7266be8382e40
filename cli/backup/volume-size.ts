/** After `storage.growTo` has expanded a cluster's volumes, its manifest still has their first size. */
import { datedBefore } from '../../backup/catalog/choose.ts';
import type { BackupRecord } from '../../backup/catalog/record.ts';
import type { Target } from '../../backup/log/target-missed.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { formatBytes } from '../terminal/table.ts';

/** The size of the backup from which a restore starts; 0 if there is none. */
export function baseSizeBytes(records: readonly BackupRecord[], to: Target): number {
  const base = to instanceof Date ? datedBefore(records, to)[0] : records.findLast(({ revision }) => revision <= to);
  return base?.size_bytes ?? 0;
}

/** @throws UserError */
export function assertFits(sizeBytes: number, volumeBytes: number | undefined): void {
  if (volumeBytes === undefined || sizeBytes <= volumeBytes) return;
  throw new UserError(
    `the backup has ${formatBytes(sizeBytes)} of data, which does not fit volumes of ${formatBytes(volumeBytes)}: raise spec.storage.size`,
  );
}
