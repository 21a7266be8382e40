/** Predicts on which nodes a member's new claim would get a volume. A provisioner is assumed to have capacity. */
import { provisionedByAnnotation } from '../../api/names.ts';
import { quantityValue } from '../../api/quantity.ts';
import type { Node, PersistentVolume, StorageClass } from '../../kube/kinds.ts';
import type { ObjectName, Stored } from '../../kube/types.ts';
import { parseSelector } from './node-constraints.ts';

export const NO_PROVISIONER = 'kubernetes.io/no-provisioner';
const DEFAULT_CLASS_ANNOTATIONS = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
];

export type Storage = {
  readonly nodes: readonly Stored<Node>[];
  readonly classes: readonly Stored<StorageClass>[];
  readonly volumes: readonly Stored<PersistentVolume>[];
};

type VolumeRequest = ObjectName & { readonly className: string; readonly requestedBytes: number };

export type NewClaim = VolumeRequest & {
  /** The node labels that would confine a provisioned disk. */
  readonly topologyKeys: readonly string[];
};

/** The class of a claim that names none: the newest default class, or else the empty name. */
export function findDefaultClass(classes: Storage['classes']): string {
  const defaults = classes
    .map(({ metadata }) => metadata)
    .filter(({ annotations }) => DEFAULT_CLASS_ANNOTATIONS.some((key) => annotations?.[key] === 'true'))
    .sort(
      (a, b) => (b.creationTimestamp ?? '').localeCompare(a.creationTimestamp ?? '') || a.name.localeCompare(b.name),
    );
  return defaults[0]?.name ?? '';
}

/**
 * Counts the volumes that the claim could get on the spare nodes; infinite if no other claim can take them. `Misplaced`:
 * it may be bound before its pod is scheduled, to a volume that no spare node can use.
 */
export function countSpareVolumes(
  claim: NewClaim,
  spares: Storage['nodes'],
  { nodes, classes, volumes }: Storage,
): number | 'Misplaced' {
  const storageClass = classes.find(({ metadata }) => metadata.name === claim.className);
  const bindsAtOnce = storageClass === undefined || storageClass.volumeBindingMode === 'Immediate';
  if (storageClass !== undefined && hasProvisioner(storageClass, volumes)) {
    const served = nodes.filter((node) => isAllowedTopology(storageClass, node));
    if (!spares.some((spare) => served.includes(spare))) return 0;
    return bindsAtOnce && !coversDomains(spares, served, claim) ? 'Misplaced' : Number.POSITIVE_INFINITY;
  }
  const isUsable = (volume: PersistentVolume): boolean => listNodesOf(volume, spares).length > 0;
  const matching = listBindableVolumes(claim, volumes);
  if (matching.some(isReserved)) return matching.every(isUsable) ? Number.POSITIVE_INFINITY : 'Misplaced';
  const usable = matching.filter(isUsable);
  return bindsAtOnce && usable.length < matching.length ? 'Misplaced' : usable.length;
}

/** The existing volumes that the claim may get, on any node. Those that are reserved for it rule out the others. */
export function listBindableVolumes(claim: VolumeRequest, volumes: Storage['volumes']): Storage['volumes'] {
  const matching = volumes.filter((volume) => canBind(claim, volume));
  return matching.some(isReserved) ? matching.filter(isReserved) : matching;
}

/** The nodes that can mount the volume. */
export function listNodesOf({ spec }: PersistentVolume, nodes: Storage['nodes']): Storage['nodes'] {
  const matches = parseSelector(spec?.nodeAffinity?.required);
  return nodes.filter(({ metadata }) => matches(metadata.labels ?? {}));
}

export function capacityBytesOf({ spec }: PersistentVolume): number {
  return quantityValue(spec?.capacity?.['storage'] ?? '0') ?? 0;
}

/** Classes of static volumes often name a placeholder, such as `manual`. Real provisioners rarely have a bare name. */
export function hasProvisioner({ provisioner }: StorageClass, volumes: Storage['volumes']): boolean {
  if (provisioner === NO_PROVISIONER) return false;
  return (
    /[./]/.test(provisioner) ||
    volumes.some(({ metadata }) => metadata.annotations?.[provisionedByAnnotation] === provisioner)
  );
}

/** Whether a spare node exists wherever a provisioner that serves these nodes may put the disk. */
function coversDomains(spares: Storage['nodes'], served: Storage['nodes'], { topologyKeys }: NewClaim): boolean {
  return topologyKeys.every((key) => {
    const covered = new Set(spares.map(({ metadata }) => metadata.labels?.[key]));
    const domains = served.flatMap(({ metadata }) => metadata.labels?.[key] ?? []);
    return domains.length > 0 && domains.every((domain) => covered.has(domain));
  });
}

function isAllowedTopology({ allowedTopologies = [] }: StorageClass, { metadata }: Stored<Node>): boolean {
  return (
    allowedTopologies.length === 0 ||
    allowedTopologies.some(({ matchLabelExpressions = [] }) =>
      matchLabelExpressions.every(({ key, values }) => values.some((value) => metadata.labels?.[key] === value)),
    )
  );
}

function isReserved({ spec }: PersistentVolume): boolean {
  return spec?.claimRef !== undefined;
}

function canBind(claim: VolumeRequest, volume: Stored<PersistentVolume>): boolean {
  const { metadata, spec = {}, status } = volume;
  const { claimRef, storageClassName = '', accessModes = [], volumeMode, volumeAttributesClassName } = spec;
  const isFree =
    claimRef === undefined ||
    (claimRef.uid === undefined && claimRef.namespace === claim.namespace && claimRef.name === claim.name);
  return (
    status?.phase === 'Available' &&
    metadata.deletionTimestamp === undefined &&
    isFree &&
    storageClassName === claim.className &&
    accessModes.includes('ReadWriteOnce') &&
    volumeMode !== 'Block' &&
    // Kubernetes binds only equal attribute classes, and a member's claim has none.
    !volumeAttributesClassName &&
    capacityBytesOf(volume) >= claim.requestedBytes
  );
}
