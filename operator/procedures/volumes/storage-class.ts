/** Compares the StorageClass of volumes and claim templates with the spec, which can change after their creation. */
import { type SetName, setName } from '../../api/names.ts';
import type { RaftCluster } from '../../api/types.ts';
import type { VolumeView } from '../../observe/types.ts';
import { type ClusterView, setNames } from '../../view/cluster-view.ts';

/** A spec that names no class accepts a volume of any class. */
export function hasOtherClass({ spec }: Pick<RaftCluster, 'spec'>, volume: VolumeView): boolean {
  const wanted = spec.storage.storageClassName;
  return wanted !== undefined && (volume.storageClass?.name ?? '') !== wanted;
}

/** The StatefulSets that create claims of another class. A template without a class may get the spec's by default. */
export function listSetsWithOtherClass({ cluster, spec, sets }: ClusterView): readonly string[] {
  const wanted = spec.storage.storageClassName;
  const differs = (set: SetName): boolean => wanted !== undefined && (sets[set]?.claimClass ?? wanted) !== wanted;
  return setNames.filter(differs).map((set) => setName(cluster.metadata.name, set));
}
