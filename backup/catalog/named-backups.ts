/** Summarizes the backups of one RaftCluster. Each of its restores and recoveries has left them under another cluster ID. */
import type { BackupRecord } from './record.ts';
import type { UnreadableBackup } from './unreadable-backup.ts';

/** The times of a cluster's oldest and newest backups. */
type ClusterSpan = { readonly cluster_id: string; readonly from: string; readonly until: string };

/** It must fit into a container's termination message, which holds 4 KiB. */
export type NamedBackups = {
  /** The cluster with the newest backup comes first. */
  readonly clusters: readonly ClusterSpan[];
  /** Whether two clusters took backups during the same period, so that neither is the successor of the other. */
  readonly overlap: boolean;
};

const MAX_LISTED_CLUSTERS = 10;

/** @param named the records that name the RaftCluster */
export function summarizeNamed(named: readonly Pick<BackupRecord, 'cluster_id' | 'taken_at'>[]): NamedBackups {
  const clusters = [...Map.groupBy(named, ({ cluster_id }) => cluster_id)]
    .map(([cluster_id, own]): ClusterSpan => {
      const times = own.map(({ taken_at }) => taken_at).sort();
      return { cluster_id, from: times[0]!, until: times.at(-1)! };
    })
    .sort((a, b) => b.until.localeCompare(a.until));
  return {
    clusters: clusters.slice(0, MAX_LISTED_CLUSTERS),
    overlap: clusters.slice(1).some((older, index) => older.until >= clusters[index]!.from),
  };
}

/** The backups of one cluster ID, from all of its timelines. */
type StoredCluster = {
  readonly records: readonly Pick<BackupRecord, 'raft_cluster' | 'taken_at'>[];
  readonly unreadable: readonly UnreadableBackup[];
};

/**
 * The unreadable records that may be the RaftCluster's newest backup, newest first. A record belongs to another
 * RaftCluster if a later one of its cluster ID names that, and none names this one. Otherwise a lifecycle rule would
 * hold up every new cluster in a shared prefix.
 */
export function findDoubtful(clusters: readonly StoredCluster[], raftCluster: string): readonly UnreadableBackup[] {
  const isOwn = ({ raft_cluster }: StoredCluster['records'][number]): boolean => raft_cluster === raftCluster;
  const ownMs = newestSecondMs(clusters.flatMap(({ records }) => records.filter(isOwn)));
  return clusters
    .flatMap(({ records, unreadable }) => {
      const foreign = records.some(isOwn) ? [] : records.filter(({ raft_cluster }) => raft_cluster !== undefined);
      const sinceMs = Math.max(ownMs, newestSecondMs(foreign));
      return unreadable.filter(({ takenAt }) => takenAt.getTime() >= sinceMs);
    })
    .sort((a, b) => b.takenAt.getTime() - a.takenAt.getTime());
}

/** Rounded down, because a backup ID has whole seconds. */
function newestSecondMs(records: StoredCluster['records']): number {
  const newestMs = records.reduce((newest, { taken_at }) => Math.max(newest, Date.parse(taken_at)), 0);
  return newestMs - (newestMs % 1000);
}
