/**
 * Blocks a new RaftCluster that restores a snapshot while volumes of a deleted RaftCluster of the same name exist.
 * Adopting the volumes would bring back data that the user wants to discard, and only the user may wipe them. Volumes
 * that were restored from the same snapshot are adopted instead, because the user has only reapplied the original
 * manifest.
 */
import { listed, verb } from '../../api/sentence.ts';
import type { RaftCluster } from '../../api/types.ts';
import type { VolumeView } from '../../observe/types.ts';
import type { ClusterView } from '../../view/cluster-view.ts';
import { digest } from '../../view/digest.ts';
import { type Rule, skip, wait } from '../rule.ts';

export const restoreConflict: Rule = (view) => {
  const names = conflictingVolumes(view);
  if (names.length === 0) return skip;
  const reason = 'volumes of a deleted RaftCluster conflict with spec.bootstrap.restore';
  return wait(reason, [restoreConflictAdvice(names)], { mayApply: false });
};

/** Advice for conflicting volumes. The option that preserves all data comes first. */
export function restoreConflictAdvice(names: readonly string[]): string {
  const them = verb(names, 'it', 'them');
  return (
    `remove spec.bootstrap to keep the data in ${listed(names)}, or delete ${them} to discard that data and ` +
    'restore the snapshot'
  );
}

/**
 * The names of data volumes left by a deleted RaftCluster of the same name that conflict with the requested restore.
 */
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
  const restoredAlike = kept.filter(({ restoredFrom }) => restoredFrom === origin).map(({ clusterId }) => clusterId);
  return kept.filter(({ clusterId }) => !restoredAlike.includes(clusterId)).map(({ name }) => name);
}

/**
 * The digest of the restore source, which is stored in an annotation on a cluster's volumes. The user may remove the
 * source from the spec after bootstrap, so later volumes copy the digest from existing ones.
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
