/**
 * Detects a restored archive that ends before its target. Images before 0.12.0 serve the closest state and only report
 * the miss, and the operator cannot refuse a custom build of them by its version. Later ones fail in the restore pod.
 */
import { needsArchive } from '../../api/restore.ts';
import type { ClusterView } from './cluster-view.ts';

/** What the restore missed, and how to continue; null unless an initial member has reported a miss. */
export function missedTarget({ cluster, instances, observed: { restorer } }: ClusterView): string | null {
  if (!needsArchive(cluster) || restorer?.kind !== 'Serving') return null;
  const fetched = instances.find(({ pod }) => pod?.snapshot === restorer.url && pod.fetched?.is_target === false)?.pod
    ?.fetched;
  if (fetched == null) return null;
  const { time, revision, timeline } = cluster.spec.bootstrap!.restore!.archive!;
  const target = time ?? (revision === undefined ? 'the latest state' : `revision ${revision}`);
  // A time selects the timeline that was live then, but a revision selects the current one.
  const timelineAdvice =
    time !== undefined && timeline === undefined
      ? `, and timeline if backup ${fetched.backup} is not in the live one`
      : '';
  return (
    `the backups do not reach ${target}. The closest state is revision ${fetched.revision}, as of ${fetched.as_of}. ` +
    `To restore it, set revision: ${fetched.revision} in spec.bootstrap.restore.archive` +
    `${time === undefined ? '' : ' instead of time'}${timelineAdvice}`
  );
}
