import { ArchivedLog } from '../catalog/archived-log.ts';
import type { Catalog } from '../catalog/catalog.ts';
import { outdated } from '../catalog/choose.ts';
import type { BackupRecord } from '../catalog/record.ts';
import { allRecords, lastSequence, readTimelines } from '../timelines/timelines.ts';

/** A snapshot without a record may still be in verification. After this long it counts as abandoned. */
const ABANDONED_AFTER_MS = 7 * 24 * 3_600_000;

export type Retention = {
  /** The number of backups to keep, across all timelines. */
  readonly keep: number;
  /** The IDs of backups that are neither counted nor removed. They retain no archived log. */
  readonly pinned?: ReadonlySet<string>;
};

/**
 * Removes old backups, abandoned snapshots, and the log before the oldest counted backup of each timeline. Returns the
 * IDs of the removed backups.
 * @param own the backup that the caller has just taken, which is kept even if a lagging member sent it
 */
export async function pruneBackups(
  cluster: Catalog,
  { keep, pinned }: Retention,
  own?: BackupRecord,
): Promise<readonly string[]> {
  const timelines = await readTimelines(cluster, (error) => {
    // Do not prune if a record is unreadable. A newer version may have written it, and that backup may need the log.
    throw error;
  });
  const isPinned = ({ id }: BackupRecord): boolean => pinned?.has(id) === true;
  const counted = allRecords(timelines).filter((record) => !isPinned(record));
  const removed = new Set(outdated(counted, keep).filter(({ id }) => id !== own?.id));
  const oldestSequence = counted.find((record) => !removed.has(record))?.sequence ?? 0;
  for (const timeline of timelines) {
    const { catalog, records } = timeline;
    const ids = records.filter((record) => removed.has(record)).map(({ id }) => id);
    const abandoned = await catalog.unverifiedBefore(new Date(Date.now() - ABANDONED_AFTER_MS));
    for (const id of [...ids, ...abandoned]) await catalog.remove(id);
    const remaining = records.filter((record) => !removed.has(record));
    const oldest = remaining.find((record) => !isPinned(record));
    // A recent timeline without a counted backup keeps the log after its newest pinned one. If it has none, it keeps all
    // of its log, because its base backup may be in progress.
    const isAbandoned = lastSequence(timeline) < oldestSequence;
    const through = oldest?.index ?? (isAbandoned ? Number.POSITIVE_INFINITY : remaining.at(-1)?.index);
    if (through !== undefined) await new ArchivedLog(catalog).removeThrough(through);
  }
  return [...removed].map(({ id }) => id);
}
