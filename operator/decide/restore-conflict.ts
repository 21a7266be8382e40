/**
 * Stops a new RaftCluster that shall begin with a snapshot while volumes of a deleted one have its name. To adopt them
 * would bring back the data that its user wants to get rid of, and to wipe them is the user's decision, so no pod
 * starts on them. Those that began with the same snapshot are adopted: it is the manifest of the deleted one, applied again.
 */
import { listed, verb } from '../api/sentence.ts';
import type { RaftCluster } from '../api/types.ts';
import type { VolumeView } from '../observe/types.ts';
import type { ClusterView } from './cluster-view.ts';
import { digest } from './digest.ts';
import { type Rule, skip, wait } from './rule.ts';

export const restoreConflict: Rule = (view) => {
  const names = conflictingVolumes(view);
  if (names.length === 0) return skip;
  const reason = 'volumes of a deleted RaftCluster conflict with spec.bootstrap.restore';
  return wait(reason, [restoreConflictAdvice(names)], { mayApply: false });
};

/** What to do about these volumes. What keeps all data comes first. */
export function restoreConflictAdvice(names: readonly string[]): string {
  const them = verb(names, 'it', 'them');
  return (
    `remove spec.bootstrap to keep the data in ${listed(names)}, or delete ${them} to discard that data and ` +
    'restore the snapshot'
  );
}

/** Names of the volumes with data that a deleted RaftCluster of this name has left, where the data of a snapshot is asked for. */
export function conflictingVolumes({
  cluster,
  instances,
}: Pick<ClusterView, 'cluster' | 'instances'>): readonly string[] {
  const origin = originOf(cluster);
  if (origin === null || cluster.status.clusterID !== undefined) return [];
  const kept = instances.flatMap(({ volume }) =>
    volume !== null && volume.clusterId !== null && volume.ownerUid !== cluster.metadata.uid && !volume.isReleased
      ? [volume]
      : [],
  );
  const begunAlike = kept.filter(({ restoredFrom }) => restoredFrom === origin).map(({ clusterId }) => clusterId);
  return kept.filter(({ clusterId }) => !begunAlike.includes(clusterId)).map(({ name }) => name);
}

/**
 * The digest by which the volumes of a cluster tell what it began with. The spec may have lost that meanwhile, so volumes that come
 * later learn it from the others.
 */
export function originIn({ cluster, instances }: ClusterView, clusterId: string): string | null {
  const isOfCluster = (volume: VolumeView | null): boolean => volume?.clusterId === clusterId;
  const marked = instances.find(({ volume }) => isOfCluster(volume) && volume!.restoredFrom !== null);
  return originOf(cluster) ?? marked?.volume?.restoredFrom ?? null;
}

function originOf({ spec }: RaftCluster): string | null {
  const restore = spec.bootstrap?.restore;
  return restore === undefined ? null : digest(restore);
}
