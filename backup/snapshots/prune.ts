import { ArchivedLog } from '../catalog/archived-log.ts';
import type { Catalog } from '../catalog/catalog.ts';
import { outdated } from '../catalog/choose.ts';
import type { BackupRecord } from '../catalog/record.ts';
import { allRecords, lastSequence, readTimelines } from '../timelines/timelines.ts';

/** A snapshot without a record may still be in verification. After this long it counts as abandoned. */
const ABANDONED_AFTER_MS = 7 * 24 * 3_600_000;

/**
 * Removes old backups, abandoned snapshots, and the log before the oldest remaining backup of each timeline. `keep`
 * counts the backups of all timelines. Returns the IDs of the removed backups.
 * @param own the backup that the caller has just taken, which is kept even if a lagging member sent it
 */
export async function pruneBackups(cluster: Catalog, keep: number, own?: BackupRecord): Promise<readonly string[]> {
  const timelines = await readTimelines(cluster, (error) => {
    // Do not prune if a record is unreadable. A newer version may have written it, and that backup may need the log.
    throw error;
  });
  const all = allRecords(timelines);
  const removed = new Set(outdated(all, keep).filter(({ id }) => id !== own?.id));
  const oldestSequence = all.find((record) => !removed.has(record))?.sequence ?? 0;
  for (const timeline of timelines) {
    const { catalog, records } = timeline;
    const ids = records.filter((record) => removed.has(record)).map(({ id }) => id);
    const abandoned = await catalog.unverifiedBefore(new Date(Date.now() - ABANDONED_AFTER_MS));
    for (const id of [...ids, ...abandoned]) await catalog.remove(id);
    const oldest = records.find((record) => !removed.has(record));
    const log = new ArchivedLog(catalog);
    if (oldest !== undefined) await log.removeThrough(oldest.index);
    // A recent timeline without a backup keeps its log, because its base backup may be in progress.
    else if (lastSequence(timeline) < oldestSequence) await log.removeThrough(Number.POSITIVE_INFINITY);
  }
  return [...removed].map(({ id }) => id);
}
