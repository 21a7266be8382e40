/** Adds the log archiver's state to `status.backup`, and reports a change of timeline. Pure. */
import type { BackupStatus } from '../api/types.ts';
import type { ActionEvent } from '../plan/actions.ts';

export type ArchiveState = NonNullable<BackupStatus['log']> & Pick<BackupStatus, 'timeline' | 'everyRevisionSince'>;

/** @param archive null if the log is not to be archived */
export function withArchive({ log: _, ...summary }: BackupStatus, archive: ArchiveState | null): BackupStatus {
  if (archive === null) return summary;
  const { timeline, everyRevisionSince, ...log } = archive;
  // Only the archiver knows of a gap or fork after the last backup, and only the backup knows what it has pruned.
  const isLater = everyRevisionSince !== undefined && everyRevisionSince > (summary.everyRevisionSince ?? '');
  return {
    ...summary,
    log,
    ...(timeline === undefined ? {} : { timeline }),
    ...(isLater ? { everyRevisionSince } : {}),
  };
}

export function timelineEvent(before: BackupStatus | undefined, after: BackupStatus | undefined): ActionEvent | null {
  const timeline = after?.timeline;
  if (timeline === undefined || timeline === (before?.timeline ?? 1)) return null;
  return {
    type: 'Warning',
    reason: 'TimelineChanged',
    message: `Backups continue on timeline ${timeline}, because the cluster's data was rolled back or cloned. Other timelines stay restorable until their backups are pruned.`,
  };
}
