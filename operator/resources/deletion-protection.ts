/**
 * Keeps the objects of a RaftCluster with deletion protection from the garbage collector. In a foreground deletion,
 * Kubernetes deletes all dependents at once, whatever finalizers their owner has. The objects are therefore *detached*:
 * they name their owner in an annotation instead of an owner reference.
 */
import { annotations, argoCdProtection, deletionMarker } from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import type { Service } from '../kube/kinds.ts';
import type { KubeObject } from '../kube/types.ts';
import { childMeta } from './child-meta.ts';

export function detachedIfProtected<T extends KubeObject>(cluster: RaftCluster, object: T): T {
  if (!cluster.spec.deletionProtection) return object;
  const { ownerReferences: _, ...metadata } = object.metadata ?? {};
  return { ...object, metadata: { ...metadata, annotations: detachedAnnotations(cluster, metadata.annotations) } };
}

/** Argo CD would prune an object that has no owner reference. */
export function detachedAnnotations(
  { metadata: { uid } }: RaftCluster,
  present: Readonly<Record<string, string>> = {},
): Readonly<Record<string, string>> {
  return { ...argoCdProtection, ...present, [annotations.ownerUid]: uid };
}

/**
 * The one child object that keeps its owner reference. The removal of owner references is the only lasting trace of
 * `--cascade=orphan`. A headless Service without a selector has no effect and needs no additional permission.
 */
export function deletionMarkerService(cluster: RaftCluster): Service {
  const { name } = cluster.metadata;
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { ...childMeta(cluster, deletionMarker(name)), annotations: detachedAnnotations(cluster) },
    spec: { type: 'ClusterIP', clusterIP: 'None' },
  };
}
