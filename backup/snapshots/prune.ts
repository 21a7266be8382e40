import type { Catalog } from '../catalog/catalog.ts';
import { outdated } from '../catalog/choose.ts';
import { ArchivedLog } from '../log/archived-log.ts';

/** A snapshot without a record may still be in verification. After this long it counts as abandoned. */
const ABANDONED_AFTER_MS = 7 * 24 * 3_600_000;

/**
 * Removes old backups, abandoned snapshots, and the log before the oldest remaining backup. Returns the IDs of the
 * removed backups.
 */
export async function pruneBackups(catalog: Catalog, keep: number): Promise<readonly string[]> {
  const records = await catalog.records((error) => {
    // Do not prune if a record is unreadable. A newer version may have written it, and that backup may need the log.
    throw error;
  });
  const ids = outdated(records, keep).map(({ id }) => id);
  const abandoned = await catalog.unverifiedBefore(new Date(Date.now() - ABANDONED_AFTER_MS));
  for (const id of [...ids, ...abandoned]) await catalog.remove(id);
  const oldest = records.find(({ id }) => !ids.includes(id));
  if (oldest !== undefined) await new ArchivedLog(catalog).removeThrough(oldest.index);
  return ids;
}
