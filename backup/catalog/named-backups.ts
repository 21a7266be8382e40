/** Summarizes the backups of one RaftCluster. Each of its restores and recoveries has left them under another cluster ID. */
import type { BackupRecord } from './record.ts';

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
