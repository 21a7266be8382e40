/** Pure functions that select among a cluster's backups. `records` must be ordered from oldest to newest. */
import { BackupError } from '../error.ts';
import type { BackupRecord } from './record.ts';

export function newestOf(records: readonly BackupRecord[]): BackupRecord {
  const newest = records.at(-1);
  if (newest === undefined) throw new BackupError('no backups found');
  return newest;
}

/** Clocks that differ by less than this are not considered wrong. */
export const CLOCK_SKEW_MS = 60_000;

/** Like `datedBefore`, but without the backups that are dated before their predecessors, by a clock that was set back. */
export function takenBefore(records: readonly BackupRecord[], time: Date): readonly BackupRecord[] {
  let latestMs = Number.NEGATIVE_INFINITY;
  const inOrder = records.filter(({ taken_at }) => {
    latestMs = Math.max(latestMs, Date.parse(taken_at));
    return latestMs - Date.parse(taken_at) < CLOCK_SKEW_MS;
  });
  return datedBefore(inOrder, time);
}

/** The backups whose timestamps are at or before a time, newest first. */
export function datedBefore(records: readonly BackupRecord[], time: Date): readonly BackupRecord[] {
  return records.filter(({ taken_at }) => new Date(taken_at) <= time).toReversed();
}

export function withId(records: readonly BackupRecord[], id: string): BackupRecord {
  const found = records.findLast((record) => record.id === id);
  if (found === undefined)
    throw new BackupError(`backup ${id} not found: list the available backups with quorate backup list`);
  return found;
}

/**
 * Returns the backups to prune. These backups are retained:
 * - the newest `keep` backups, and at least one
 * - the newest backup whose keys were compared with the members' keys
 */
export function outdated(records: readonly BackupRecord[], keep: number): readonly BackupRecord[] {
  const compared = records.findLast(({ proof }) => proof.kind === 'compared');
  return records.slice(0, -Math.max(1, keep)).filter((record) => record !== compared);
}
