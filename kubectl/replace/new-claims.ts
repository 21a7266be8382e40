/** Predicts the volumes of the successors with the operator's own rules, and checks that they suffice. Pure. */
import { bytesText, quantityValue } from '../../operator/api/quantity.ts';
import { mayBeHealthy } from '../../operator/gate/manual-replacement.ts';
import { placementOf } from '../../operator/observe/placement/spare-nodes.ts';
import { capacityBytesOf } from '../../operator/observe/placement/spare-volumes.ts';
import { memberCapacities, newMemberSize, smallestOfMembers } from '../../operator/procedures/volumes/volume-size.ts';
import type { Instance } from '../../operator/view/cluster-view.ts';
import { describeClass, differsFromNewClaims, requestedBytesOf } from './claim-templates.ts';
import type { Situation } from './situation.ts';
import { predictVolume, type SuccessorVolume } from './successor-volume.ts';

export type NewClaim = {
  readonly instance: Instance;
  /** The size of its volume before any expansion. */
  readonly initialBytes: number;
  /** The size of its volume once the operator has expanded it. */
  readonly finalBytes: number;
  readonly volume: SuccessorVolume;
};

/** @param targets in the order of their replacement, because each successor affects the size and volume of the next */
export function predictClaims(situation: Situation, targets: readonly Instance[]): readonly NewClaim[] {
  const { view, storage } = situation;
  const capacities = new Map(memberCapacities(view));
  const isKnown = storage.kind !== 'NotKnown';
  let unused = (isKnown ? storage.volumes : null) ?? [];
  let placements = view.observed.instances.map(placementOf);
  return targets.map((instance) => {
    const { name } = instance;
    const volume = predictVolume(situation, instance, unused, placements);
    if (volume.kind === 'Spare') {
      unused = unused.filter((other) => other !== volume.volume);
      placements = placements.map((one) => (one.name === name ? { ...one, node: volume.node } : one));
    }
    const initialBytes =
      volume.kind === 'Spare' ? capacityBytesOf(volume.volume) : requestedBytesOf(situation, instance);
    const expandedBytes = isKnown && !storage.canExpand ? 0 : quantityValue(newMemberSize(view, name, capacities));
    const finalBytes = Math.max(initialBytes, expandedBytes ?? 0);
    capacities.set(name, finalBytes);
    return { instance, initialBytes, finalBytes, volume };
  });
}

/** Whether no volume that the successor can use is known to exist or to be provisioned. */
export function lacksVolume({ volume }: NewClaim): boolean {
  return volume.kind !== 'Spare' && volume.kind !== 'Provisioned';
}

/**
 * Why the claim of the next member must stay. Later members only get a warning: a volume may appear before their turn,
 * and a refusal for each would advise the user to delete several claims.
 *
 * @param mayDiscard whether all other checks pass. A user who deletes the claim bypasses them.
 */
export function missingVolumeRefusal(situation: Situation, claim: NewClaim, mayDiscard: boolean): string | null {
  const { storage } = situation;
  const { instance } = claim;
  const { volume } = instance;
  if (!lacksVolume(claim) || storage.kind === 'NotKnown' || volume?.isTerminating === true) return null;
  const problem = describeMissingVolume(situation, claim);
  const isMisplaced = claim.volume.kind === 'Misplaced';
  if (!isMisplaced && storage.kind === 'Absent' && (volume === null || differsFromNewClaims(situation, volume)))
    return `${problem}: correct spec.storage.storageClassName, or create the class or a volume`;
  if (volume === null || !mayBeHealthy(instance) || storage.volumes === null) return null;
  if (claim.volume.kind === 'Recycled') return null;
  if (isMisplaced)
    return `${problem}: use a class with volumeBindingMode: WaitForFirstConsumer, or reserve a suitable PersistentVolume for claim ${volume.name} with claimRef`;
  const alternative = `; to discard the member's data before one exists, delete claim ${volume.name}, and run the command again`;
  return `${problem}: create a PersistentVolume${mayDiscard ? alternative : ''}`;
}

export function describeMissingVolume(situation: Situation, { instance, volume }: NewClaim): string {
  const { storage } = situation;
  if (volume.kind === 'Misplaced')
    return `the new claim of ${instance.name} may be bound at once to a PersistentVolume on a node that cannot run its pod`;
  const cause =
    storage.name === ''
      ? 'new claims get no StorageClass'
      : `${describeClass(storage.name)} ${storage.kind === 'Absent' ? 'does not exist' : 'has no provisioner'}`;
  if (storage.kind !== 'NotKnown' && storage.volumes === null)
    return `${cause}, and you may not list persistentvolumes to check that one is Available for ${instance.name}`;
  const size = bytesText(neededBytesOf(situation, instance));
  return `${cause}, and no Available PersistentVolume of ${size} remains for ${instance.name} on a node that can run its pod`;
}

/** The size of a static volume that suffices for the member's successor. */
export function neededBytesOf(situation: Situation, instance: Instance): number {
  return Math.max(requestedBytesOf(situation, instance), smallestOfMembers(situation.view));
}

export function sizeRefusal({ view, storage }: Situation, claim: NewClaim): string | null {
  const { initialBytes } = claim;
  // The size of a volume that does not exist yet is up to the user.
  if (storage.kind !== 'NotKnown' && (storage.canExpand || (lacksVolume(claim) && storage.volumes !== null)))
    return null;
  const currentBytes = smallestOfMembers(view);
  if (initialBytes >= currentBytes) return null;
  return (
    `new volumes would have ${bytesText(initialBytes)}, less than today's ${bytesText(currentBytes)}, and ` +
    'their StorageClass is not known to allow expansion: ' +
    `raise spec.storage.size to ${bytesText(currentBytes)}`
  );
}
