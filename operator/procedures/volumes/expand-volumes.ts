/**
 * Expands undersized volumes if their storage class allows it, and reverts failed expansions. With `storage.growTo`, it
 * also selects a larger size before a volume fills up.
 */
import { bytesText, quantityValue } from '../../api/quantity.ts';
import type { VolumeView } from '../../observe/types.ts';
import { isForeign, isoTime, ref } from '../../view/cluster-view.ts';
import { action, externalBlocker, firstOf, note, type Rule, record, skip } from '../rule.ts';
import { growthOf, smallestOfMembers, wantedSizeIn } from './volume-size.ts';

/**
 * Records the new size before any volume expands, so that all volumes get the same size, including those of future
 * members.
 */
export const chooseLargerSize: Rule = (view) => {
  const growth = growthOf(view);
  switch (growth.kind) {
    case 'NotNeeded':
      return skip;
    case 'HeldUp':
      return externalBlocker(growth.why);
    case 'Due': {
      const { size, why } = growth;
      const volumeGrowth = { size, at: isoTime(view.nowMs) };
      const { name } = view.cluster.metadata;
      return record({ volumeGrowth }, 'Normal', 'VolumeSizeChosen', `Expanding the volumes to ${size}: ${why}`, name);
    }
  }
};

/**
 * Expands volumes immediately: more space may revive members with full disks, and new members join only after their
 * volumes have expanded. Only the choice of a larger size can be delayed; see `growthOf`.
 */
export const expandVolumes: Rule = (view) =>
  firstOf(
    view.instances.map((instance) => {
      const { volume, isWanted } = instance;
      if (isForeign(volume)) return skip;
      if (volume === null || !isWanted || volume.isTerminating || volume.isReleased || volume.phase !== 'Bound')
        return skip;
      const size = wantedSizeIn(view, instance);
      const bytes = quantityValue(size);
      if (bytes === null || volume.requestedBytes >= bytes) return skip;
      if (!volume.canExpand)
        return note(`volume ${volume.name} cannot be expanded: its storage class does not allow it`, null);
      const why =
        size === view.spec.storage.size
          ? `spec.storage.size is ${size}`
          : `the size of the members' volumes is ${size}`;
      const growTo = (to: string, reason: string) =>
        action({ kind: 'GrowVolume', volume: ref(volume), size: to }, volume.name, reason);
      const leastBytes = instance.isMember ? 0 : smallestOfMembers(view);
      if (leastBytes <= volume.requestedBytes || leastBytes >= bytes) return growTo(size, why);
      // If a quota rejects the full size, fall back to the size of the other members' volumes, so that a new member can
      // still join.
      return firstOf([
        growTo(size, why),
        growTo(bytesText(leastBytes), 'a new member needs as much space as the others'),
      ]);
    }),
  );

/**
 * Lowers a claim's request after a failed expansion, which Kubernetes would otherwise retry forever. Kubernetes accepts
 * a lower request that still exceeds the volume's capacity. Kubernetes versions before 1.32 reject any lower request,
 * so this action can fail permanently. No other rule may depend on its success.
 */
export const revertExpansion: Rule = (view) =>
  firstOf(
    view.instances.map((instance) => {
      const { volume } = instance;
      if (volume === null || volume.isTerminating || volume.isReleased || isForeign(volume)) return skip;
      const size = wantedSizeIn(view, instance);
      if (!isBeyond(volume, quantityValue(size))) return skip;
      return action(
        { kind: 'GrowVolume', volume: ref(volume), size },
        volume.name,
        `the volume cannot be expanded beyond ${size}`,
      );
    }),
  );

/** Whether a volume has an unfulfilled request for more than the desired size. */
function isBeyond({ requestedBytes, capacityBytes }: VolumeView, wantedBytes: number | null): boolean {
  return wantedBytes !== null && capacityBytes !== null && capacityBytes < wantedBytes && wantedBytes < requestedBytes;
}
