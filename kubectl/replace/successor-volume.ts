/** Predicts which existing volume a successor's claim gets, and whether its pod can follow. Pure. */
import { provisionedByAnnotation, volumeName } from '../../operator/api/names.ts';
import type { PersistentVolume } from '../../operator/kube/kinds.ts';
import { listConfiningLabels } from '../../operator/observe/placement/disk.ts';
import { isSuitable } from '../../operator/observe/placement/node-constraints.ts';
import { listNodesBesideMembers, type Placement } from '../../operator/observe/placement/spare-nodes.ts';
import {
  capacityBytesOf,
  countSpareVolumes,
  listBindableVolumes,
  listNodesOf,
  type Storage,
} from '../../operator/observe/placement/spare-volumes.ts';
import type { Instance } from '../../operator/view/cluster-view.ts';
import { requestedBytesOf } from './claim-templates.ts';
import type { Situation } from './situation.ts';

export type SuccessorVolume =
  /** `node` is undefined unless the volume leaves the pod exactly one. */
  | { readonly kind: 'Spare'; readonly volume: Storage['volumes'][number]; readonly node: string | undefined }
  /** The class has a provisioner, or may have one. */
  | { readonly kind: 'Provisioned' }
  /** No spare fits, but a static provisioner will erase the member's own disk and offer it again. */
  | { readonly kind: 'Recycled' }
  | { readonly kind: 'Missing' }
  /** The claim binds before its pod is scheduled, and may get a volume that the pod cannot use. */
  | { readonly kind: 'Misplaced' };

/**
 * @param unused the volumes of the class that no earlier successor takes
 * @param placements the members' nodes after the earlier replacements
 */
export function predictVolume(
  situation: Situation,
  instance: Instance,
  unused: Storage['volumes'],
  placements: readonly Placement[],
): SuccessorVolume {
  const { view, storage } = situation;
  if (storage.kind === 'NotKnown') return { kind: 'Provisioned' };
  const own = unused.find(({ metadata }) => metadata.name === instance.volume?.diskName);
  const claim = {
    namespace: view.cluster.metadata.namespace,
    name: volumeName(instance.name),
    className: storage.name,
    requestedBytes: requestedBytesOf(situation, instance),
    topologyKeys: own === undefined ? [] : listConfiningLabels(own),
  };
  const nodes = listSuccessorNodes(situation, instance, placements);
  const isUsable = (volume: PersistentVolume): boolean =>
    nodes === null || volume.spec?.nodeAffinity === undefined || listNodesOf(volume, nodes).length > 0;
  if (nodes !== null && countSpareVolumes(claim, nodes, { ...storage.topology!, volumes: unused }) === 'Misplaced')
    return { kind: 'Misplaced' };
  // A claim binds to an existing volume before one is provisioned, and gets the smallest that fits.
  const [volume] = listBindableVolumes(claim, unused)
    .filter(isUsable)
    .toSorted((a, b) => capacityBytesOf(a) - capacityBytesOf(b));
  if (volume !== undefined) {
    const [node, ...others] = listNodesOf(volume, nodes ?? []);
    return { kind: 'Spare', volume, node: others.length === 0 ? node?.metadata.name : undefined };
  }
  if (storage.provisioner !== 'Absent') return { kind: 'Provisioned' };
  const returns = own !== undefined && isRecycled(own) && capacityBytesOf(own) >= claim.requestedBytes && isUsable(own);
  return { kind: returns ? 'Recycled' : 'Missing' };
}

/** Null if the nodes are not known. Rules that cannot be evaluated exclude no node. */
function listSuccessorNodes(
  { view: { cluster }, storage }: Situation,
  { name }: Instance,
  placements: readonly Placement[],
): Storage['nodes'] | null {
  if (storage.kind === 'NotKnown' || storage.topology === undefined) return null;
  const { nodes, tolerations } = storage.topology;
  const member = placements.find((one) => one.name === name);
  const allowed = (member && listNodesBesideMembers(cluster, member, placements, nodes)) ?? nodes;
  return allowed.filter((node) => isSuitable(node, { ...cluster.spec.scheduling, tolerations }));
}

/** Without a provisioner that manages it, a deleted local volume fails instead. */
function isRecycled({ metadata, spec }: PersistentVolume): boolean {
  return (
    spec?.persistentVolumeReclaimPolicy === 'Delete' && metadata?.annotations?.[provisionedByAnnotation] !== undefined
  );
}
