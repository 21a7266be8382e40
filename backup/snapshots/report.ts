/**
 * The result of a backup, as written to `--report-file`. It must fit into a container's termination message, which
 * holds 4 KiB.
 */

import { ArchivedLog } from '../catalog/archived-log.ts';
import { Catalog } from '../catalog/catalog.ts';
import type { BackupRecord } from '../catalog/record.ts';
import { allRecords, readTimelines, timelineNumbers } from '../timelines/timelines.ts';

export type BackupReport = {
  readonly backup: Omit<BackupRecord, 'lineage'>;
  /** The time of the oldest remaining backup. */
  readonly oldest_taken_at: string;
  /** The destination could not be listed, so backups from before `oldest_taken_at` may exist. */
  readonly listing_failed?: true;
  /** The start of the point-in-time recovery window: the oldest backup after which the archived log has no gap. */
  readonly every_revision_since: string;
  /** Why old backups could not be removed. */
  readonly prune_problem?: string;
  /** The first of the expected backups that the destination no longer has, as `CLUSTER_ID/ID`. */
  readonly missing?: readonly string[];
};

const MAX_PROBLEM_LENGTH = 500;
const MAX_MISSING = 30;

/**
 * @param pruneProblem why pruning failed; null if it succeeded
 * @param expected backups to look for, as `CLUSTER_ID/ID`
 */
export async function reportOf(
  cluster: Catalog,
  { lineage: _, ...backup }: BackupRecord,
  pruneProblem: string | null,
  expected: readonly string[] = [],
): Promise<BackupReport> {
  const catalog = cluster.onTimeline(backup.timeline);
  const listed = await readTimelines(cluster).then(allRecords, () => null);
  const all = listed ?? [];
  const records = all.filter(({ timeline }) => timeline === backup.timeline);
  const contiguousAfter = await new ArchivedLog(catalog).contiguousAfter(backup.index).catch(() => backup.index);
  const missing = await findMissing(cluster, expected).catch(() => []);
  return {
    backup,
    oldest_taken_at: [backup, ...all].map(({ taken_at }) => taken_at).sort()[0]!,
    ...(listed === null ? { listing_failed: true } : {}),
    every_revision_since: (records.find(({ index }) => index >= contiguousAfter) ?? backup).taken_at,
    ...(pruneProblem === null ? {} : { prune_problem: pruneProblem.slice(0, MAX_PROBLEM_LENGTH) }),
    ...(missing.length === 0 ? {} : { missing: missing.slice(0, MAX_MISSING) }),
  };
}

async function findMissing({ destination }: Catalog, expected: readonly string[]): Promise<readonly string[]> {
  const found = new Set<string>();
  for (const clusterId of new Set(expected.map((name) => name.split('/')[0]!))) {
    const cluster = new Catalog(destination, clusterId);
    for (const number of await timelineNumbers(cluster))
      for (const id of await cluster.onTimeline(number).completeIds()) found.add(`${clusterId}/${id}`);
  }
  return expected.filter((name) => !found.has(name));
}
