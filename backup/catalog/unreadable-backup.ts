/** A backup whose record cannot be read. Its ID still shows whether a restore would have used it. Pure. */
import { takenAtOf } from './backup-id.ts';
import type { RecordUnreadable } from './record.ts';

export type UnreadableBackup = {
  readonly id: string;
  readonly revision: number;
  readonly takenAt: Date;
  readonly error: RecordUnreadable;
};

/** Returns null if the name is not a backup ID. */
export function parseUnreadableBackup(id: string, error: RecordUnreadable): UnreadableBackup | null {
  const takenAt = takenAtOf(id);
  if (takenAt === null || Number.isNaN(takenAt.getTime())) return null;
  return { id, revision: Number.parseInt(id, 10), takenAt, error };
}

/** The backups that are newer than a state of their timeline, and not past the target. */
export function findNewer(
  backups: readonly UnreadableBackup[],
  state: { readonly revision: number; readonly asOfMs: number },
  to: number | Date = Number.POSITIVE_INFINITY,
): readonly UnreadableBackup[] {
  return backups.filter(({ revision, takenAt }) => {
    // Users and leases change without a new revision.
    const isNewer = revision === state.revision ? takenAt.getTime() > state.asOfMs : revision > state.revision;
    return isNewer && (to instanceof Date ? takenAt <= to : revision <= to);
  });
}
