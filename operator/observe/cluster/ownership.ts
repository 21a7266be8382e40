/** Determines which RaftCluster a child object belongs to. See resources/deletion-protection.ts. */
import { annotations, deletionMarker } from '../../api/names.ts';
import { foregroundFinalizer, type RaftCluster } from '../../api/types.ts';
import { controllerOf } from '../../kube/controller-of.ts';
import type { ObjectMeta } from '../../kube/types.ts';
import type { Source } from '../source.ts';

/** The UID in the owner reference, or else in the annotation of a detached object. */
export function ownerUidOf(metadata: ObjectMeta): string | null {
  return controllerOf(metadata)?.uid ?? metadata.annotations?.[annotations.ownerUid] ?? null;
}

/** Whether the object belongs to this RaftCluster, but has no owner reference to it. */
export function isDetachedFrom({ metadata: { uid } }: RaftCluster, metadata: ObjectMeta): boolean {
  return controllerOf(metadata) === undefined && ownerUidOf(metadata) === uid;
}

/** Whether the RaftCluster's deletion leaves its detached objects behind, as `--cascade=orphan` requests. */
export async function orphansDetachedObjects({ metadata, spec }: RaftCluster, source: Source): Promise<boolean> {
  const { namespace, name, uid, deletionTimestamp, finalizers = [] } = metadata;
  if (deletionTimestamp === undefined) return false;
  const marker = await source.service({ namespace, name: deletionMarker(name) });
  if (marker !== 'Absent' && marker !== 'NotKnown') return controllerOf(marker.metadata)?.uid !== uid;
  // While protection is on, the operator recreates the marker. After that, a request to orphan cannot be ruled out.
  return !spec.deletionProtection && !finalizers.includes(foregroundFinalizer);
}
