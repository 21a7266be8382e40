/** Records the restore point before bootstrap, so that a user who restores after an incident can verify it. */
import { isDeepStrictEqual } from 'node:util';
import { addressOf } from '../../api/backup-destination.ts';
import { needsArchive } from '../../api/restore.ts';
import { wholeSentence } from '../../api/sentence.ts';
import type { RaftCluster, RaftClusterStatus } from '../../api/types.ts';
import type { PodView } from '../../observe/types.ts';
import type { ClusterView, Instance } from '../../view/cluster-view.ts';
import { LOST_REPORT_ADVICE } from '../../view/lost-report.ts';
import { type Outcome, record, SOON_MS, skip, wait } from '../rule.ts';

type Restored = NonNullable<RaftClusterStatus['restored']>;

export function recordRestore({ cluster, status }: ClusterView, initialMembers: readonly Instance[]): Outcome {
  const from = locationOf(cluster);
  if (from === null) {
    if (status.restored === undefined) return skip;
    const message = 'The cluster starts empty: spec.bootstrap was removed';
    return record({ restored: undefined }, 'Normal', 'Restored', message, cluster.metadata.name);
  }
  const pods = initialMembers.flatMap(({ pod }) => pod ?? []);
  const [fetched] = pods.flatMap((pod) => pod.fetched ?? []);
  if (needsArchive(cluster) && fetched === undefined) return awaitReport(pods);
  const restored: Restored = {
    from,
    ...(fetched === undefined ? {} : { clusterID: fetched.cluster_id, revision: fetched.revision }),
    ...(fetched?.backup === undefined ? {} : { backup: fetched.backup }),
    ...(fetched?.as_of === undefined ? {} : { asOf: fetched.as_of }),
  };
  if (isDeepStrictEqual(restored, status.restored)) return skip;
  const warning = fetched?.warning;
  const message = `The cluster starts with ${describe(restored)}${warning === undefined ? '' : `. ${wholeSentence(warning)}`}`;
  return record({ restored }, warning === undefined ? 'Normal' : 'Warning', 'Restored', message, cluster.metadata.name);
}

/** Only the report of a download says which state of an archive was restored. */
function awaitReport(pods: readonly PodView[]): Outcome {
  const hasNoReport = pods.every(({ phase }) => phase === 'Running');
  const blockers = hasNoReport ? [`the download left no report: ${LOST_REPORT_ADVICE}`] : [];
  return wait('waiting for an initial member to report the restored revision', blockers, { requeueAfterMs: SOON_MS });
}

function describe({ from, clusterID, revision, backup, asOf }: Restored): string {
  const what = revision === undefined ? 'the snapshot' : `revision ${revision} of cluster ${clusterID}`;
  return (
    `${what}${asOf === undefined ? '' : `, as of ${asOf}`}, from ` +
    `${backup === undefined ? '' : `backup ${backup} in `}${from}`
  );
}

/** The location of the snapshot or backups for display, without any credentials in the URL. */
function locationOf({ spec }: RaftCluster): string | null {
  const restore = spec.bootstrap?.restore;
  if (restore?.url !== undefined) {
    const { origin, pathname } = new URL(restore.url);
    return `${origin}${pathname}`;
  }
  if (restore?.volume !== undefined) return `${restore.volume.claimName}/${restore.volume.path}`;
  return restore?.archive === undefined ? null : addressOf(restore.archive.destination);
}
