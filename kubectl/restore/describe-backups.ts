/** The reports of `kubectl quorate restore --dry-run` and `--list`, and how they are shown. Pure. */
import * as z from 'zod';
import { renderTable } from '../../cli/terminal/table.ts';
import type { JobResult } from './run-reader-job.ts';

export const dryRunReport = z.object({
  cluster_id: z.string(),
  backup: z.string(),
  timeline: z.int(),
  revision: z.int(),
  as_of: z.string(),
  warning: z.string().optional(),
});

/** An image of 0.13.0 reports nothing about the log. */
export const listReport = z.object({
  clusters: z.array(
    z.object({
      cluster_id: z.string(),
      from: z.string(),
      until: z.string(),
      log: z.object({ from: z.string(), until: z.string() }).nullish(),
      log_problem: z.string().optional(),
    }),
  ),
  omitted: z.int().default(0),
  /** The number of unreadable records that may be newer than the listed backups. */
  unreadable: z.int().default(0),
});

export function describeDryRun({
  report,
  durationSeconds,
}: JobResult<z.output<typeof dryRunReport>>): readonly string[] {
  const { cluster_id, backup, revision, as_of, warning } = report;
  return [
    `Restored and verified revision ${revision} of cluster ${cluster_id}, as of ${as_of}, from backup ${backup}, in ${durationSeconds}s.`,
    ...(warning === undefined ? [] : [`Warning: ${warning}.`]),
    'This was a dry run. The cluster is unchanged.',
  ];
}

export function describeList(
  { clusters, omitted, unreadable }: z.output<typeof listReport>,
  currentId: string | undefined,
): readonly string[] {
  const doubt = `Unreadable records that may be this RaftCluster's newest backup: ${unreadable}. List them with quorate backup list.`;
  if (clusters.length === 0) return [unreadable === 0 ? 'The destination has no backups of this RaftCluster.' : doubt];
  const rows = clusters.map(({ cluster_id, from, until, log }) => [
    cluster_id === currentId ? `${cluster_id} (current)` : cluster_id,
    from,
    until,
    log === undefined ? 'unknown' : log && `${log.from} to ${log.until}`,
  ]);
  return [
    ...renderTable(['CLUSTER ID', 'OLDEST BACKUP', 'NEWEST BACKUP', 'ANY POINT IN TIME'], rows),
    ...clusters.flatMap(({ cluster_id, log_problem }) =>
      log_problem === undefined ? [] : [`The log of cluster ${cluster_id} cannot be read: ${log_problem}`],
    ),
    ...(unreadable === 0 ? [] : [doubt]),
    ...(omitted === 0 ? [] : [`Older cluster IDs not shown: ${omitted}. List them with quorate backup list.`]),
  ];
}
