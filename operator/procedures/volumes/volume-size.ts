/** Computes the desired volume size and schedules automatic expansion up to `storage.growTo`. */
import { bytesText, quantityValue } from '../../api/quantity.ts';
import type { RaftCluster } from '../../api/types.ts';
import { type ClusterView, type Instance, isoTime } from '../../view/cluster-view.ts';

const GIB = 2 ** 30;
/** Volumes expand by 25% when less than this fraction is free. More than a third is free afterward. */
const LEAST_FREE = 1 / 5;
const GROWTH = 5 / 4;
/** EBS allows one modification of a volume every six hours. */
const EVERY_MS = 6 * 3_600_000;

/** The size in the spec, or the larger size chosen by automatic expansion. */
export function wantedSize({ spec, status }: Pick<RaftCluster, 'spec' | 'status'>): string {
  const { size } = spec.storage;
  const grown = status.volumeGrowth?.size ?? size;
  return bytesOf(grown) > bytesOf(size) ? grown : size;
}

/** The desired size of this instance's volume. */
export function wantedSizeIn(view: ClusterView, { name, isMember, volume }: Instance): string {
  if (isMember || volume?.canExpand !== true) return wantedSize(view);
  return newMemberSize(view, name, memberCapacities(view));
}

/**
 * The size to which the volume of a new member expands. It starts with the size in the StatefulSet's immutable claim
 * template, and must grow to at least the size of the other members' volumes, even if those were expanded externally.
 * A predecessor of the same name does not count, because its volume is gone by then.
 */
export function newMemberSize(view: ClusterView, name: string, capacities: Capacities): string {
  const wanted = wantedSize(view);
  const leastBytes = smallestOf([...capacities].flatMap(([member, bytes]) => (member === name ? [] : bytes)));
  return leastBytes > bytesOf(wanted) ? bytesText(leastBytes) : wanted;
}

/**
 * Whether a new member must wait for its volume to expand. The leader's data could fill a smaller volume, and one full
 * disk makes the whole cluster reject writes.
 */
export function isTooSmallToJoin(view: ClusterView, { volume }: Instance): boolean {
  return volume?.canExpand === true && (volume.capacityBytes ?? 0) < smallestOfMembers(view);
}

export type Growth =
  | { readonly kind: 'NotNeeded' }
  | { readonly kind: 'Due'; readonly size: string; readonly why: string }
  /** Automatic expansion is needed but blocked, or the need cannot be determined. */
  | { readonly kind: 'HeldUp'; readonly why: string };

/** The next size for the volumes. All get the same size, because all members hold the same data. */
export function growthOf(view: ClusterView): Growth {
  const { spec, status, nowMs } = view;
  const { growTo } = spec.storage;
  if (growTo === undefined) return { kind: 'NotNeeded' };
  const mostBytes = bytesOf(growTo);
  const instances = view.instances.filter(
    ({ isWanted, volume }) => isWanted && volume !== null && !volume.isTerminating,
  );
  const chosenBytes = bytesOf(status.volumeGrowth?.size ?? '0');
  // An expansion is unfinished if it failed, or if the claim still requests less than the chosen size. The latter
  // happens if, for example, a quota rejects the larger request.
  const isUnfinished = (instance: Instance): boolean =>
    instance.volume!.requestedBytes < chosenBytes || hasFailed(instance, mostBytes);
  if (chosenBytes > mostBytes && instances.some(isUnfinished))
    return { kind: 'Due', size: growTo, why: 'the storage cannot provide more, and storage.growTo was lowered' };
  const hasBytes = Math.max(bytesOf(wantedSize(view)), smallestOfMembers(view));
  const fullest = instances.find((instance) => isFillingUp(view, instance));
  if (hasBytes >= mostBytes) {
    return fullest === undefined
      ? { kind: 'NotNeeded' }
      : heldUp(`the volume of ${fullest.name} is filling up and has reached storage.growTo`);
  }
  const fixed = instances.find(({ volume }) => !volume!.canExpand);
  if (fixed !== undefined) {
    return heldUp(
      `automatic volume expansion is unavailable: the storage class of ${fixed.volume!.name} does not allow it`,
    );
  }
  if (fullest === undefined) {
    const silent = instances.find(({ reported }) => reported !== null && reported.disk_free_bytes === undefined);
    return silent === undefined
      ? { kind: 'NotNeeded' }
      : heldUp(`automatic volume expansion is unavailable: ${silent.name} does not report its disk usage`);
  }
  // Let a pending expansion finish first, because another one would be rejected.
  if (instances.some((instance) => isGrowing(view, instance))) return { kind: 'NotNeeded' };
  const againMs = Date.parse(status.volumeGrowth?.at ?? '') + EVERY_MS;
  if (nowMs < againMs) {
    const again = `the next automatic expansion is possible at ${isoTime(againMs)}, six hours after the last one`;
    return heldUp(`the volume of ${fullest.name} is filling up: ${again}`);
  }
  // Cloud providers allocate whole GiB, so a smaller step would have no effect.
  const nextBytes = Math.min(Math.ceil((hasBytes * GROWTH) / GIB) * GIB, mostBytes);
  return { kind: 'Due', size: bytesText(nextBytes), why: `the volume of ${fullest.name} is filling up` };
}

/** Whether a volume has so little free space that writes may soon be rejected. */
function isFillingUp({ spec }: ClusterView, { reported }: Instance): boolean {
  if (reported?.disk_free_bytes === undefined || reported.disk_size_bytes === undefined) return false;
  // Members accept writes again once 1.5 times `minFreeSpace` is free.
  const refusedBelow = bytesOf(spec.config.minFreeSpace ?? '0');
  return reported.disk_free_bytes < Math.max(reported.disk_size_bytes * LEAST_FREE, 1.5 * refusedBelow);
}

function isGrowing(view: ClusterView, instance: Instance): boolean {
  const { requestedBytes, capacityBytes } = instance.volume!;
  return requestedBytes < bytesOf(wantedSizeIn(view, instance)) || (capacityBytes ?? 0) < requestedBytes;
}

/** Whether the volume's expansion failed and its request can be lowered to `bytes`. */
function hasFailed({ volume }: Instance, bytes: number): boolean {
  const { hasGrowthFailed, requestedBytes, capacityBytes } = volume!;
  return hasGrowthFailed && capacityBytes !== null && capacityBytes < bytes && bytes < requestedBytes;
}

/** The capacities of the volumes with member data, in bytes by member name. */
type Capacities = ReadonlyMap<string, number>;

export function memberCapacities({ instances }: ClusterView): Capacities {
  return new Map(
    instances.flatMap(({ name, isMember, volume }) =>
      isMember && volume?.capacityBytes != null ? [[name, volume.capacityBytes]] : [],
    ),
  );
}

/** The capacity of the smallest volume with member data; 0 if there is none. */
export function smallestOfMembers(view: ClusterView): number {
  return smallestOf([...memberCapacities(view).values()]);
}

function smallestOf(sizes: readonly number[]): number {
  return sizes.length === 0 ? 0 : Math.min(...sizes);
}

function heldUp(why: string): Growth {
  return { kind: 'HeldUp', why };
}

function bytesOf(size: string): number {
  return quantityValue(size) ?? 0;
}
