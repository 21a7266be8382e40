/** Predicts on which nodes a member's new claim would get a volume. A provisioner is assumed to have capacity. */
import { quantityValue } from '../api/quantity.ts';
import type { Node, PersistentVolume, StorageClass } from '../kube/kinds.ts';
import type { ObjectName, Stored } from '../kube/types.ts';
import { selects } from './node-constraints.ts';

const NO_PROVISIONER = 'kubernetes.io/no-provisioner';
const DEFAULT_CLASS_ANNOTATIONS = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
];

export type Storage = {
  readonly classes: readonly Stored<StorageClass>[];
  readonly volumes: readonly Stored<PersistentVolume>[];
};

export type NewClaim = ObjectName & { readonly className: string; readonly requestedBytes: number };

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
 * Counts the volumes that the claim could get on these nodes. `Misplaced`: it may be bound before its pod is
 * scheduled, to a volume that none of these nodes can use.
 */
export function countSpareVolumes(
  claim: NewClaim,
  nodes: readonly Stored<Node>[],
  { classes, volumes }: Storage,
): number | 'Misplaced' {
  const storageClass = classes.find(({ metadata }) => metadata.name === claim.className);
  if (storageClass !== undefined && storageClass.provisioner !== NO_PROVISIONER)
    return nodes.some((node) => isAllowedTopology(storageClass, node)) ? Number.POSITIVE_INFINITY : 0;
  const matching = volumes.filter((volume) => canBind(claim, volume));
  const reserved = matching.filter(({ spec }) => spec?.claimRef !== undefined);
  const candidates = reserved.length > 0 ? reserved : matching;
  const usable = candidates.filter(({ spec }) =>
    nodes.some(({ metadata }) => selects(spec?.nodeAffinity?.required, metadata.labels ?? {})),
  );
  const bindsAtOnce = reserved.length > 0 || storageClass?.volumeBindingMode !== 'WaitForFirstConsumer';
  return bindsAtOnce && usable.length < candidates.length ? 'Misplaced' : usable.length;
}

function isAllowedTopology({ allowedTopologies = [] }: StorageClass, { metadata }: Stored<Node>): boolean {
  return (
    allowedTopologies.length === 0 ||
    allowedTopologies.some(({ matchLabelExpressions = [] }) =>
      matchLabelExpressions.every(({ key, values }) => values.some((value) => metadata.labels?.[key] === value)),
    )
  );
}

function canBind(claim: NewClaim, { metadata, spec = {}, status }: Stored<PersistentVolume>): boolean {
  const { claimRef, storageClassName = '', accessModes = [], volumeMode, capacity } = spec;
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
    (quantityValue(capacity?.['storage'] ?? '0') ?? 0) >= claim.requestedBytes
  );
}
