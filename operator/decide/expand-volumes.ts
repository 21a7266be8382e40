/**
 * Lets volumes grow that are smaller than they shall be, where their class can; a failed growth is taken back. With
 * `storage.growTo` it also chooses a larger size before a volume is full.
 */
import { bytesText, quantityValue } from '../api/quantity.ts';
import type { VolumeView } from '../observe/types.ts';
import { isoTime, ref } from './cluster-view.ts';
import { action, externalBlocker, firstOf, note, type Rule, record, skip } from './rule.ts';
import { growthOf, smallestOfMembers, wantedSizeIn } from './volume-size.ts';

/** Writes the size down before any volume is asked to grow, so that all get it, and those of later members too. */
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
 * Waits for no better time: a larger disk may bring members back that a full one has stopped, and newcomers join only once their volumes
 * have grown. When volumes grow by themselves is decided before, by `growthOf`, from which users also read why they do not.
 */
export const growVolumes: Rule = (view) =>
  firstOf(
    view.instances.map((instance) => {
      const { volume, isWanted } = instance;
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
      // If a quota refuses the full size, a new member can still join with as much as the others have.
      return firstOf([
        growTo(size, why),
        growTo(bytesText(leastBytes), 'a new member needs as much space as the others'),
      ]);
    }),
  );

/**
 * Lowers what a claim asks for after a growth has failed: a claim that asks for more than its storage has is asked for
 * again and again. Kubernetes takes less, as long as that is more than the volume has; versions before 1.32 refuse it,
 * so no other rule may have to wait for this one.
 */
export const takeBackGrowth: Rule = (view) =>
  firstOf(
    view.instances.map((instance) => {
      const { volume } = instance;
      if (volume === null || volume.isTerminating || volume.isReleased) return skip;
      const size = wantedSizeIn(view, instance);
      if (!isBeyond(volume, quantityValue(size))) return skip;
      return action(
        { kind: 'GrowVolume', volume: ref(volume), size },
        volume.name,
        `the volume cannot be expanded beyond ${size}`,
      );
    }),
  );

/** Whether a volume is asked to grow further than is wanted, and has not done so. */
function isBeyond({ requestedBytes, capacityBytes }: VolumeView, wantedBytes: number | null): boolean {
  return wantedBytes !== null && capacityBytes !== null && capacityBytes < wantedBytes && wantedBytes < requestedBytes;
}
