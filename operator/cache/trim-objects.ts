/** A KubeApi for caching large objects. It drops unused fields on arrival. */

import { isCertificateArgument } from '../api/client-certificates.ts';
import { clientTlsVolume, labels, provisionedByAnnotation } from '../api/names.ts';
import { isReloaderVariable } from '../api/restart-request.ts';
import type { NetworkPolicy, Node, PersistentVolume, Pod } from '../kube/kinds.ts';
import type { Kind, KubeApi, KubeObject, ObjectList, Stored, WatchEvent } from '../kube/types.ts';
import { definedOf } from './defined-of.ts';

export type Trim<T extends KubeObject> = (object: Stored<T>) => Stored<T>;

export function trimmingApi<T extends KubeObject>(api: KubeApi, trim: Trim<T>): KubeApi {
  // The cache that uses this API requests only the kind that `trim` handles.
  const of = <K extends KubeObject>(object: Stored<K>) => trim(object as unknown as Stored<T>) as unknown as Stored<K>;
  return {
    get: (kind, name, options) => api.get(kind, name, options),
    list: async <K extends KubeObject>(
      kind: Kind<K>,
      scope: Parameters<KubeApi['list']>[1],
      options?: Parameters<KubeApi['list']>[2],
    ): Promise<ObjectList<K>> => {
      const { items, resourceVersion } = await api.list(kind, scope, options);
      return { items: items.map(of), resourceVersion };
    },
    watch: async function* <K extends KubeObject>(
      kind: Kind<K>,
      scope: Parameters<KubeApi['watch']>[1],
      options: Parameters<KubeApi['watch']>[2],
    ): AsyncIterable<WatchEvent<K>> {
      for await (const event of api.watch(kind, scope, options)) {
        yield event.type === 'BOOKMARK' ? event : { ...event, object: of(event.object) };
      }
    },
    create: (kind, object, options) => api.create(kind, object, options),
    apply: (kind, object, options) => api.apply(kind, object, options),
    patch: (kind, name, patch, options) => api.patch(kind, name, patch, options),
    delete: (kind, name, options) => api.delete(kind, name, options),
    evict: (pod, options) => api.evict(pod, options),
  };
}

/** Drops a node's image list, which is larger than the rest of the object. */
export const trimNode: Trim<Node> = ({ apiVersion, kind, metadata, spec, status }) => ({
  apiVersion,
  kind,
  metadata: trimMetadata(metadata),
  spec: spec === undefined ? {} : definedOf({ taints: spec.taints, unschedulable: spec.unschedulable }),
  status: {
    ...definedOf({ allocatable: status?.allocatable }),
    conditions: (status?.conditions ?? []).filter(({ type }) => type === 'Ready').map(withoutHeartbeat),
  },
});

/**
 * Keeps the disk's location and its provisioner. A Bound volume also keeps its class and its claim's name, and an
 * Available one the fields by which a claim selects it.
 */
export const trimPersistentVolume: Trim<PersistentVolume> = ({ apiVersion, kind, metadata, spec = {}, status }) => {
  const { name, uid, resourceVersion, deletionTimestamp } = metadata;
  const { nodeAffinity, storageClassName, capacity, accessModes, volumeMode, claimRef } = spec;
  const provisioner = metadata.annotations?.[provisionedByAnnotation];
  const annotations = provisioner === undefined ? undefined : { [provisionedByAnnotation]: provisioner };
  const identity = {
    apiVersion,
    kind,
    metadata: { name, uid, resourceVersion, ...definedOf({ deletionTimestamp, annotations }) },
  };
  if (status?.phase === 'Bound') {
    const claim = definedOf({ namespace: claimRef?.namespace, name: claimRef?.name });
    return { ...identity, spec: definedOf({ nodeAffinity, storageClassName, claimRef: claim }) };
  }
  if (status?.phase !== 'Available') return { ...identity, spec: definedOf({ nodeAffinity }) };
  return {
    ...identity,
    spec: definedOf({ nodeAffinity, storageClassName, capacity, accessModes, volumeMode, claimRef }),
    status: { phase: status.phase },
  };
};

/** Of a user's policy, keeps only which pods it selects and whom it admits. */
export const trimNetworkPolicy: Trim<NetworkPolicy> = (policy) => {
  const { apiVersion, kind, metadata, spec } = policy;
  if (metadata.labels?.[labels.cluster] !== undefined) return policy;
  const { namespace, name, uid, resourceVersion } = metadata;
  const { podSelector = {}, policyTypes, ingress } = spec ?? {};
  return {
    apiVersion,
    kind,
    metadata: { name, uid, resourceVersion, ...definedOf({ namespace }) },
    spec: { podSelector, ...definedOf({ policyTypes, ingress }) },
  };
};

export const trimPod: Trim<Pod> = ({ apiVersion, kind, metadata, spec, status }) => ({
  apiVersion,
  kind,
  metadata: trimMetadata(metadata),
  spec: {
    ...definedOf({
      nodeName: spec?.nodeName,
      volumes: spec?.volumes?.filter(({ name }) => name === clientTlsVolume),
      initContainers: spec?.initContainers?.map(({ name, restartPolicy }) => ({
        name,
        ...definedOf({ restartPolicy }),
      })),
    }),
    containers: (spec?.containers ?? []).map(({ name, image, args, env, resources }) => ({
      name,
      ...definedOf({
        image,
        resources,
        args: args?.filter(isCertificateArgument),
        env: env?.filter(isReloaderVariable),
      }),
    })),
  },
  status: definedOf({
    phase: status?.phase,
    podIP: status?.podIP,
    podIPs: status?.podIPs,
    conditions: status?.conditions?.map(withoutHeartbeat),
    containerStatuses: status?.containerStatuses,
    initContainerStatuses: status?.initContainerStatuses,
  }),
});

function trimMetadata<M extends Stored<KubeObject>['metadata']>(metadata: M): M {
  const { managedFields: _, ...kept } = metadata;
  return kept as unknown as M;
}

function withoutHeartbeat<C extends object>(condition: C): C {
  const { lastHeartbeatTime: _, lastProbeTime: __, ...kept } = condition as C & Record<string, unknown>;
  return kept as unknown as C;
}
