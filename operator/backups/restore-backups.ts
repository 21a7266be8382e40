/** The backups that a restore from the cluster's own destination needs: the last one before it, and the first one after. */
import { firstBackup } from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import type { BackupRun } from '../observe/types.ts';

export type NewRun = {
  readonly name: string;
  /** Null for the last backup of a restore, which `keep` never prunes. */
  readonly dueMs: number | null;
};

/** The RaftBackup that the restore is waiting for; null if there is none. */
export function awaitedLastBackup({ spec, status: { restore } }: RaftCluster): string | null {
  const isAwaited = restore?.step === 'Fencing' || restore?.step === 'BackingUp';
  return isAwaited && spec.backup !== undefined ? (restore.former?.lastBackup ?? null) : null;
}

/** Null if the restore has all its runs. */
export function missingRestoreRun(cluster: RaftCluster, runs: readonly BackupRun[]): NewRun | null {
  const last = awaitedLastBackup(cluster);
  if (last !== null) return runs.some(({ name }) => name === last) ? null : { name: last, dueMs: null };
  const { restore, clusterID } = cluster.status;
  if (restore?.step !== 'Done' || clusterID === undefined) return null;
  // Until the new cluster has a backup, a recovery from a disaster would restore the former one.
  const dueMs = Date.parse(restore.since);
  const isScheduled = runs.some((run) => run.dueMs !== null && run.dueMs >= dueMs);
  return isScheduled ? null : { name: firstBackup(cluster.metadata.name, clusterID), dueMs };
}
