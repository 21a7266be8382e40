/** Records the restore point before bootstrap, so that a user who restores after an incident can verify it. */
import { isDeepStrictEqual } from 'node:util';
import { addressOf } from '../../api/backup-destination.ts';
import type { RaftCluster, RaftClusterStatus } from '../../api/types.ts';
import { type Outcome, record, skip } from '../rule.ts';
import type { ClusterView, Instance } from '../view/cluster-view.ts';

type Restored = NonNullable<RaftClusterStatus['restored']>;

export function recordRestore({ cluster, status }: ClusterView, initialMembers: readonly Instance[]): Outcome {
  const from = locationOf(cluster);
  if (from === null) {
    if (status.restored === undefined) return skip;
    const message = 'The cluster starts empty: spec.bootstrap was removed';
    return record({ restored: undefined }, 'Normal', 'Restored', message, cluster.metadata.name);
  }
  const fetched = initialMembers.map(({ pod }) => pod?.fetched ?? null).find((one) => one !== null);
  const restored: Restored = {
    from,
    ...(fetched === undefined ? {} : { clusterID: fetched.cluster_id, revision: fetched.revision }),
    ...(fetched?.backup === undefined ? {} : { backup: fetched.backup }),
    ...(fetched?.as_of === undefined ? {} : { asOf: fetched.as_of }),
  };
  if (isDeepStrictEqual(restored, status.restored)) return skip;
  const isShort = fetched?.is_target === false;
  const message = `The cluster starts with ${describe(restored)}${isShort ? `. ${shortfall(cluster)}` : ''}`;
  return record({ restored }, isShort ? 'Warning' : 'Normal', 'Restored', message, cluster.metadata.name);
}

function describe({ from, clusterID, revision, backup, asOf }: Restored): string {
  const what = revision === undefined ? 'the snapshot' : `revision ${revision} of cluster ${clusterID}`;
  return (
    `${what}${asOf === undefined ? '' : `, as of ${asOf}`}, from ` +
    `${backup === undefined ? '' : `backup ${backup} in `}${from}`
  );
}

function shortfall({ spec }: RaftCluster): string {
  const time = spec.bootstrap?.restore?.archive?.time;
  return time === undefined
    ? 'The destination has later writes that this restore could not reach, as after a gap in the archived log'
    : `This is the closest restorable point to ${time}`;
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
