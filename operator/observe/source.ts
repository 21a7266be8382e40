/** The sources of a RaftCluster's objects: the caches or the API server. */

import { annotations, labels, setName } from '../api/names.ts';
import { controllerOf } from '../kube/controller-of.ts';
import { isKubeError } from '../kube/errors.ts';
import {
  type Namespace,
  type NetworkPolicy,
  type Node,
  namespaceKind,
  networkPolicyKind,
  nodeKind,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
  type PodDisruptionBudget,
  persistentVolumeClaimKind,
  podDisruptionBudgetKind,
  podKind,
  type Secret,
  type Service,
  type StatefulSet,
  type StorageClass,
  secretKind,
  serviceKind,
  statefulSetKind,
} from '../kube/kinds.ts';
import type { Cache, Kind, KubeApi, KubeObject, ObjectName, Stored } from '../kube/types.ts';
import { type RaftClusterObject, raftClusterKind } from './cluster-kind.ts';
import type { NodeLabel } from './placement/disk.ts';
import { type RaftUserObject, raftUserKind } from './user-kind.ts';

/** The result of a lookup. `NotKnown`: the operator may not read this kind, for example with namespace-scoped RBAC. */
export type Found<T extends KubeObject> = Stored<T> | 'Absent' | 'NotKnown';

export interface Source {
  /** Set for the caches, which may lag and contain only labeled objects. */
  readonly isCached?: true;
  cluster(name: ObjectName): Promise<Stored<RaftClusterObject> | null>;
  /** The RaftClusters in all watched namespaces. */
  clusters(): Promise<readonly Stored<RaftClusterObject>[]>;
  statefulSets(cluster: ObjectName): Promise<readonly Stored<StatefulSet>[]>;
  pods(cluster: ObjectName): Promise<readonly Stored<Pod>[]>;
  claims(cluster: ObjectName): Promise<readonly Stored<PersistentVolumeClaim>[]>;
  /** Looks up a claim by name, regardless of its labels. The caches contain only labeled claims. */
  claim(name: ObjectName): Promise<Stored<PersistentVolumeClaim> | null>;
  /** Looks up an object that may belong to another application. The caches return null. */
  unlabelled(kind: Kind<KubeObject>, name: ObjectName): Promise<Stored<KubeObject> | null>;
  /** The PodDisruptionBudget, which has the name of the RaftCluster. */
  budget(cluster: ObjectName): Promise<Stored<PodDisruptionBudget> | null>;
  service(name: ObjectName): Promise<Found<Service>>;
  secret(name: ObjectName): Promise<Found<Secret>>;
  /** All policies in the namespace, including those of users. */
  networkPolicies(namespace: string): Promise<readonly Stored<NetworkPolicy>[] | 'NotKnown'>;
  /** Empty if RaftUsers cannot be listed. */
  raftUsers(namespace: string): Promise<readonly Stored<RaftUserObject>[]>;
  node(name: string): Promise<Found<Node>>;
  nodes(): Promise<readonly Stored<Node>[]>;
  nodesWith(label: NodeLabel): Promise<readonly Stored<Node>[] | 'NotKnown'>;
  persistentVolume(name: string): Promise<Found<PersistentVolume>>;
  storageClass(name: string): Promise<Found<StorageClass>>;
  persistentVolumes(): Promise<readonly Stored<PersistentVolume>[]>;
  storageClasses(): Promise<readonly Stored<StorageClass>[] | 'NotKnown'>;
  namespace(name: string): Promise<Found<Namespace>>;
}

/** The caches of the kinds that the operator reads; null for a kind that it lacks permission for. */
export type Caches = {
  readonly clusters: Cache<RaftClusterObject>;
  readonly statefulSets: Cache<StatefulSet>;
  readonly pods: Cache<Pod>;
  readonly claims: Cache<PersistentVolumeClaim>;
  readonly budgets: Cache<PodDisruptionBudget>;
  readonly services: Cache<Service>;
  readonly secrets: Cache<Secret>;
  readonly networkPolicies: Cache<NetworkPolicy> | null;
  /** Also null if the RaftUser CRD is not installed. */
  readonly users: Cache<RaftUserObject> | null;
  readonly nodes: Cache<Node> | null;
  readonly persistentVolumes: Cache<PersistentVolume> | null;
  readonly storageClasses: Cache<StorageClass> | null;
  readonly namespaces: Cache<Namespace> | null;
};

export function cacheSource(caches: Caches): Source {
  return {
    isCached: true,
    cluster: async ({ namespace, name }) => caches.clusters.get(namespace, name),
    clusters: async () => caches.clusters.list(),
    statefulSets: async (cluster) => ofCluster(caches.statefulSets, cluster),
    pods: async (cluster) => ofCluster(caches.pods, cluster),
    claims: async (cluster) => ofCluster(caches.claims, cluster),
    claim: async ({ namespace, name }) => caches.claims.get(namespace, name),
    unlabelled: async () => null,
    budget: async ({ namespace, name }) => caches.budgets.get(namespace, name),
    service: async ({ namespace, name }) => caches.services.get(namespace, name) ?? 'Absent',
    secret: async ({ namespace, name }) => caches.secrets.get(namespace, name) ?? 'Absent',
    networkPolicies: async (namespace) => caches.networkPolicies?.list(namespace) ?? 'NotKnown',
    raftUsers: async (namespace) => caches.users?.list(namespace) ?? [],
    node: async (name) => found(caches.nodes, name),
    nodes: async () => caches.nodes?.list() ?? [],
    nodesWith: async ({ key, value }) =>
      caches.nodes?.list().filter(({ metadata }) => metadata.labels?.[key] === value) ?? 'NotKnown',
    persistentVolume: async (name) => found(caches.persistentVolumes, name),
    storageClass: async (name) => found(caches.storageClasses, name),
    persistentVolumes: async () => caches.persistentVolumes?.list() ?? [],
    storageClasses: async () => caches.storageClasses?.list() ?? 'NotKnown',
    namespace: async (name) => found(caches.namespaces, name),
  };
}

/**
 * Reads everything that decisions depend on directly from the API server. The rest comes from the caches:
 *
 * - Storage classes and disk locations do not change.
 * - Other clusters determine the upgrade order, and `clustersOf` rereads them for that decision.
 * - A RaftUser turns authentication on for good, so it does not matter whether it was just deleted.
 * - The lists of nodes, volumes and clusters predict where a member could move. A fresh list would reserve nothing either.
 */
export function freshSource(
  api: KubeApi,
  caches: Pick<Caches, 'clusters' | 'users' | 'networkPolicies' | 'nodes' | 'storageClasses' | 'persistentVolumes'>,
): Source {
  return {
    ...ownObjects(api),
    // Without a cache, the operator could create a policy, but never delete it.
    ...(caches.networkPolicies === null && { networkPolicies: async () => 'NotKnown' as const }),
    raftUsers: async (namespace) => caches.users?.list(namespace) ?? [],
    clusters: async () => caches.clusters.list(),
    nodes: async () => caches.nodes?.list() ?? [],
    persistentVolume: async (name) => found(caches.persistentVolumes, name),
    storageClass: async (name) => found(caches.storageClasses, name),
    persistentVolumes: async () => caches.persistentVolumes?.list() ?? [],
    storageClasses: async () => caches.storageClasses?.list() ?? 'NotKnown',
  };
}

/** Reads the objects of a single RaftCluster directly from the API server. */
export function ownObjects(
  api: KubeApi,
): Omit<Source, 'clusters' | 'nodes' | 'persistentVolume' | 'persistentVolumes' | 'storageClass' | 'storageClasses'> {
  const listed = async <T extends KubeObject>(kind: Kind<T>, { namespace, name }: ObjectName) =>
    (await api.list(kind, { namespace, labelSelector: `${labels.cluster}=${name}` })).items;
  const allowed = async <T>(reading: Promise<T>): Promise<T | 'NotKnown'> => {
    try {
      return await reading;
    } catch (error) {
      if (isKubeError(error, 'Forbidden')) return 'NotKnown';
      throw error;
    }
  };
  const read = async <T extends KubeObject>(kind: Kind<T>, name: string, namespace = ''): Promise<Found<T>> =>
    (await allowed(api.get(kind, { namespace, name }))) ?? 'Absent';
  return {
    cluster: (name) => api.get(raftClusterKind, name),
    statefulSets: async (cluster) => {
      const names = [setName(cluster.name, 'Voters'), setName(cluster.name, 'Readers')];
      const sets = names.map((name) => api.get(statefulSetKind, { namespace: cluster.namespace, name }));
      return (await Promise.all(sets)).flatMap((set) => (set !== null && isOfCluster(set, cluster.name) ? [set] : []));
    },
    pods: (cluster) => listed(podKind, cluster),
    claims: (cluster) => listed(persistentVolumeClaimKind, cluster),
    claim: (name) => api.get(persistentVolumeClaimKind, name),
    unlabelled: (kind, name) => api.get(kind, name),
    budget: (cluster) => api.get(podDisruptionBudgetKind, cluster),
    service: ({ namespace, name }) => read(serviceKind, name, namespace),
    secret: ({ namespace, name }) => read(secretKind, name, namespace),
    networkPolicies: (namespace) => allowed(api.list(networkPolicyKind, { namespace }).then(({ items }) => items)),
    raftUsers: async (namespace) => {
      try {
        return (await api.list(raftUserKind, { namespace })).items;
      } catch (error) {
        if (isKubeError(error, 'Forbidden', 'KindNotServed', 'NotFound')) return [];
        throw error;
      }
    },
    node: (name) => read(nodeKind, name),
    nodesWith: async ({ key, value }) => {
      const nodes = await allowed(api.list(nodeKind, { labelSelector: `${key}=${value}` }));
      return nodes === 'NotKnown' ? nodes : nodes.items;
    },
    namespace: (name) => read(namespaceKind, name),
  };
}

/** @param watchedNamespace the namespace to read; null for all */
export async function clustersOf(
  api: KubeApi,
  watchedNamespace: string | null,
): Promise<readonly Stored<RaftClusterObject>[]> {
  return (await api.list(raftClusterKind, watchedNamespace === null ? {} : { namespace: watchedNamespace })).items;
}

/**
 * Whether an object belongs to the RaftCluster. This includes objects that lost their label, so that the operator
 * restores the label.
 */
function isOfCluster({ metadata }: Stored<KubeObject>, cluster: string): boolean {
  if (metadata.labels?.[labels.cluster] === cluster) return true;
  const owner = controllerOf(metadata);
  if (owner === undefined)
    return (
      metadata.labels?.[labels.cluster] === undefined && metadata.annotations?.[annotations.ownerUid] !== undefined
    );
  return owner.kind === raftClusterKind.kind && owner.name === cluster;
}

function ofCluster<T extends KubeObject>(cache: Cache<T>, { namespace, name }: ObjectName): readonly Stored<T>[] {
  return cache.list(namespace).filter(({ metadata }) => metadata.labels?.[labels.cluster] === name);
}

function found<T extends KubeObject>(cache: Cache<T> | null, name: string): Found<T> {
  return cache === null ? 'NotKnown' : (cache.get('', name) ?? 'Absent');
}
