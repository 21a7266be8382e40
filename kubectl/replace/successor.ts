/** Describes what a successor is waiting for, and what the user can do if that does not come. Pure. */
import { volumeName } from '../../operator/api/names.ts';
import { bytesText } from '../../operator/api/quantity.ts';
import { isTooSmallToJoin, wantedSizeIn } from '../../operator/procedures/volumes/volume-size.ts';
import { type Instance, isEmpty } from '../../operator/view/cluster-view.ts';
import { isReceivingSnapshot } from '../../operator/view/snapshot-transfer.ts';
import { describeClass } from './claim-templates.ts';
import { neededBytesOf } from './new-claims.ts';
import type { Situation } from './situation.ts';

export type SuccessorState = {
  readonly state: string;
  /** Null unless the successor is waiting for storage. */
  readonly remedy: string | null;
};

/** @param oldClaimUid the claim of the predecessor, if there was one */
export function describeSuccessor(
  situation: Situation,
  instance: Instance,
  oldClaimUid: string | null,
): SuccessorState {
  const { view } = situation;
  const { name, volume } = instance;
  const claim = `claim ${volumeName(name)}`;
  if (volume === null) {
    const remedy = `raise the ResourceQuota, or change the policy, that rejects ${claim}`;
    return { state: 'waiting for the new claim to be created', remedy };
  }
  if (volume.uid === oldClaimUid) return { state: 'waiting for the old pod and claim to go away', remedy: null };
  if (volume.phase === 'Pending') {
    const needed = `${bytesText(neededBytesOf(situation, instance))} and ${describeClass(volume.storageClass?.name ?? '')}`;
    const remedy = `provide a PersistentVolume with ${needed} for ${claim}, on a node that can run its pod`;
    return { state: 'waiting for the new claim to be bound', remedy };
  }
  if (isEmpty(instance) && isTooSmallToJoin(view, instance)) {
    const size = wantedSizeIn(view, instance);
    const remedy = `raise the ResourceQuota, or add storage capacity, so that ${claim} can expand to ${size}`;
    return { state: `waiting for the new volume to expand to ${size}`, remedy };
  }
  if (instance.status === null) return { state: 'waiting for the new pod to start', remedy: null };
  if (!instance.isMember) return { state: 'waiting for the operator to add the new member', remedy: null };
  return { state: isReceivingSnapshot(view, instance) ? 'receiving a snapshot' : 'catching up', remedy: null };
}
