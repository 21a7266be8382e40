/** Finds the objects that need a patch for `spec.commonMetadata`, because the operator does not apply them. */
import { isOurs } from '../actions/ownership-proof.ts';
import type { MetadataUpdate } from '../actions/resource-writes.ts';
import { deletionMarker } from '../api/names.ts';
import type { OperatorCaches } from '../cache/caches.ts';
import { persistentVolumeClaimKind, podKind, serviceKind } from '../kube/kinds.ts';
import type { Kind, KubeObject, Stored } from '../kube/types.ts';
import type { Observed } from '../observe/types.ts';
import { childMeta } from '../resources/child-meta.ts';
import { findClaimLabels, inheritMetadata, type Metadata, metadataPatch } from '../resources/user-metadata.ts';

export function pendingMetadata(
  { cluster, instances }: Pick<Observed, 'cluster' | 'instances'>,
  caches: Pick<OperatorCaches, 'pods' | 'claims' | 'services'>,
): readonly MetadataUpdate[] {
  const { namespace, name, uid } = cluster.metadata;
  const update = (kind: Kind<KubeObject>, object: Stored<KubeObject> | null, own: Metadata = {}): MetadataUpdate[] => {
    if (object === null || object.metadata.deletionTimestamp !== undefined) return [];
    const patch = metadataPatch(object.metadata, inheritMetadata(cluster, own));
    return patch === null ? [] : [{ verb: 'Annotate', kind, object, patch }];
  };
  const updateClaim = (claim: Stored<KubeObject> | null): MetadataUpdate[] =>
    update(persistentVolumeClaimKind, claim, findClaimLabels(cluster, claim?.metadata ?? {}));
  const marker = caches.services.get(namespace, deletionMarker(name));
  return [
    ...(marker !== null && isOurs(marker.metadata, childMeta(cluster, name)) ? update(serviceKind, marker) : []),
    ...instances.flatMap(({ pod, volume }) => [
      ...(pod === null ? [] : update(podKind, caches.pods.get(namespace, pod.name), cluster.spec.podTemplate)),
      ...(volume?.ownerUid === uid ? updateClaim(caches.claims.get(namespace, volume.name)) : []),
    ]),
  ];
}
