/** Records the restore point before bootstrap, so that a user who restores after an incident can verify it. */
import { isDeepStrictEqual } from 'node:util';
import { addressOf } from '../../api/backup-destination.ts';
import { needsArchive } from '../../api/restore.ts';
import { wholeSentence } from '../../api/sentence.ts';
import type { RaftCluster, RaftClusterStatus } from '../../api/types.ts';
import type { PodView } from '../../observe/types.ts';
import { action, type Outcome, record, SOON_MS, skip, wait } from '../rule.ts';
import { type ClusterView, type Instance, ref } from '../view/cluster-view.ts';

type Restored = NonNullable<RaftClusterStatus['restored']>;

export function recordRestore({ cluster, status }: ClusterView, initialMembers: readonly Instance[]): Outcome {
  const from = locationOf(cluster);
  if (from === null) {
    if (status.restored === undefined) return skip;
    const message = 'The cluster starts empty: spec.bootstrap was removed';
    return record({ restored: undefined }, 'Normal', 'Restored', message, cluster.metadata.name);
  }
  const pods = initialMembers.flatMap(({ pod }) => pod ?? []);
  const reports = pods.flatMap(({ fetched }) => fetched ?? []);
  const isArchive = needsArchive(cluster);
  const fetched = reports.find(({ backup }) => !isArchive || backup !== undefined);
  if (isArchive && fetched === undefined) return awaitReport(pods);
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

/** Only the report of a download says whether an archive was restored to its target. */
function awaitReport(pods: readonly PodView[]): Outcome {
  // The init container of an image before 0.12.0 drops that part of its report when it restarts.
  const restarted = pods.find(({ fetched }) => fetched !== null);
  if (restarted !== undefined)
    return action(
      { kind: 'DeletePod', pod: ref(restarted) },
      restarted.name,
      'the pod has lost its report of the restore',
    );
  const hasNoReport = pods.every(({ phase }) => phase === 'Running');
  const blockers = hasNoReport ? ['the image reports nothing: set spec.image to a later version'] : [];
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
