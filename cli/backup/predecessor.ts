/** Each restore and quorum recovery gives a RaftCluster another cluster ID, so an earlier time needs an earlier ID. */
import { datedBefore } from '../../backup/catalog/choose.ts';
import type { BackupRecord } from '../../backup/catalog/record.ts';
import { allRecords, readTimelines, type Timeline } from '../../backup/timelines/timelines.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { catalogs } from './catalogs.ts';
import type { StoredOptions } from './options.ts';

/** @throws UserError if the selected cluster has no backup from before the time, but another one of its name has */
export async function assertNoPredecessorAt(
  time: Date,
  selected: readonly Timeline[],
  { clusterId, ...anyCluster }: StoredOptions,
): Promise<void> {
  const own = allRecords(selected);
  const name = own.at(-1)?.raft_cluster;
  const hasEarlier =
    datedBefore(own, time).length > 0 ||
    selected.some(({ unreadable }) => unreadable.some(({ takenAt }) => takenAt <= time));
  if (clusterId === undefined || name === undefined || hasEarlier) return;
  let base: BackupRecord | undefined;
  for (const catalog of await catalogs(anyCluster)) {
    // The restore fails either way, so the records of another team need not be readable.
    const records = await readTimelines(catalog).then(allRecords, () => []);
    for (const record of datedBefore(records, time))
      if (record.raft_cluster === name && record.taken_at > (base?.taken_at ?? '')) base = record;
  }
  if (base === undefined) return;
  throw new UserError(
    `cannot restore the state at ${time.toISOString()}: the backups of cluster ${clusterId} are newer. The last backup ` +
      `of ${name} before that time is of cluster ${base.cluster_id}: pass --cluster-id ${base.cluster_id}, or set clusterId in spec.bootstrap`,
  );
}
