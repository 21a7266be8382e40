/** The caches of all objects that the operator reads, and the mapping from changes to the affected RaftClusters. */

import type { Clock } from '../../platform/runtime/clock.ts';
import { labels } from '../api/names.ts';
import { type CacheObserver, type CacheOptions, startCache } from '../kube/cache.ts';
import { isKubeError } from '../kube/errors.ts';
import {
  type Deployment,
  deploymentKind,
  type EndpointSlice,
  endpointSliceKind,
  type Job,
  jobKind,
  namespaceKind,
  networkPolicyKind,
  nodeKind,
  persistentVolumeClaimKind,
  persistentVolumeKind,
  podDisruptionBudgetKind,
  podKind,
  secretKind,
  serviceKind,
  statefulSetKind,
  storageClassKind,
} from '../kube/kinds.ts';
import type { Cache, Change, Kind, KubeApi, KubeObject, Random, Scope, Stored } from '../kube/types.ts';
import { type RaftClusterObject, raftClusterKind } from '../observe/cluster-kind.ts';
import { type RaftBackupObject, raftBackupKind } from '../observe/jobs/backup-runs.ts';
import type { Caches } from '../observe/source.ts';
import type { MonitoringContext } from '../observe/types.ts';
import { raftUserKind } from '../observe/user-kind.ts';
import { grafanaDashboardKind } from '../resources/grafana-dashboard.ts';
import { podMonitorKind } from '../resources/pod-monitor.ts';
import { prometheusRuleKind } from '../resources/prometheus-rule.ts';
import { clusterKeyOf } from '../users/raft-user.ts';
import { trimmingApi, trimNetworkPolicy, trimNode, trimPersistentVolume, trimPod } from './trim-objects.ts';

export type OperatorCaches = Caches & {
  readonly endpointSlices: Cache<EndpointSlice>;
  readonly deployments: Cache<Deployment>;
  /** The kinds of the Prometheus Operator and the Grafana Operator, whose CRDs may be installed at any time. */
  readonly monitoring: readonly Cache<KubeObject>[];
  /** Null if the RaftBackup CRD is not installed or the operator lacks permission for it. */
  readonly backups: BackupCaches | null;
  readonly all: readonly Cache<KubeObject>[];
};

export type BackupCaches = { readonly runs: Cache<RaftBackupObject>; readonly jobs: Cache<Job> };

export type CacheParts = {
  readonly api: KubeApi;
  readonly clock: Clock;
  readonly random: Random;
  /** The namespace to watch; null for all namespaces. */
  readonly namespace: string | null;
  readonly observer: CacheObserver;
};

/** @throws KubeError if the API server cannot tell which kinds are readable */
export async function startCaches({ api, clock, random, namespace, observer }: CacheParts): Promise<OperatorCaches> {
  const scope: Scope = namespace === null ? {} : { namespace };
  const ours: Scope = { ...scope, labelSelector: labels.cluster };
  const all: Cache<KubeObject>[] = [];
  const start = <T extends KubeObject>(kind: Kind<T>, where: Scope, more: Partial<CacheOptions<T>> = {}): Cache<T> => {
    const cache = startCache({ api, clock, random, kind, scope: where, observer, ...more });
    all.push(cache as unknown as Cache<KubeObject>);
    return cache;
  };
  const [mayReadNodes, mayReadDisks, mayReadClasses, mayReadNamespaces, mayReadNetworkPolicies, hasBackups, hasUsers] =
    await Promise.all([
      mayList(api, nodeKind),
      mayList(api, persistentVolumeKind),
      mayList(api, storageClassKind),
      mayList(api, namespaceKind),
      mayList(api, networkPolicyKind, scope),
      mayList(api, raftBackupKind, scope),
      mayList(api, raftUserKind, scope),
    ]);
  return {
    clusters: start(raftClusterKind, scope),
    statefulSets: start(statefulSetKind, ours),
    pods: start(podKind, ours, { api: trimmingApi(api, trimPod) }),
    claims: start(persistentVolumeClaimKind, ours),
    budgets: start(podDisruptionBudgetKind, ours),
    secrets: start(secretKind, ours),
    services: start(serviceKind, ours),
    endpointSlices: start(endpointSliceKind, ours),
    deployments: start(deploymentKind, ours),
    networkPolicies: mayReadNetworkPolicies
      ? start(networkPolicyKind, scope, { api: trimmingApi(api, trimNetworkPolicy) })
      : null,
    monitoring: [podMonitorKind, prometheusRuleKind, grafanaDashboardKind].map((kind: Kind<KubeObject>) =>
      start(kind, ours, { isOptional: true }),
    ),
    backups: hasBackups ? { runs: start(raftBackupKind, scope), jobs: start(jobKind, ours) } : null,
    users: hasUsers ? start(raftUserKind, scope) : null,
    nodes: mayReadNodes ? start(nodeKind, {}, { api: trimmingApi(api, trimNode) }) : null,
    persistentVolumes: mayReadDisks
      ? start(persistentVolumeKind, {}, { api: trimmingApi(api, trimPersistentVolume) })
      : null,
    storageClasses: mayReadClasses ? start(storageClassKind, {}) : null,
    namespaces: mayReadNamespaces ? start(namespaceKind, {}) : null,
    all,
  };
}

/** Which kinds of monitoring objects the operator can create now. */
export function monitoringKinds({ monitoring }: OperatorCaches): Omit<MonitoringContext, 'chartInstallsAlerts'> {
  const has = (wanted: Kind<KubeObject>): boolean =>
    monitoring.some(({ kind, isServed }) => kind === wanted && isServed);
  return {
    hasPodMonitors: has(podMonitorKind),
    hasPrometheusRules: has(prometheusRuleKind),
    hasGrafanaDashboards: has(grafanaDashboardKind),
  };
}

/** Calls `changed` with the `NAMESPACE/NAME` key of each RaftCluster that a change affects. */
export function onClusterChange(caches: OperatorCaches, changed: (key: string) => void): void {
  caches.clusters.onChange(({ namespace, name }) => changed(`${namespace}/${name}`));
  const owned = [
    caches.statefulSets,
    caches.pods,
    caches.claims,
    caches.budgets,
    caches.secrets,
    caches.services,
    caches.endpointSlices,
    caches.deployments,
    ...caches.monitoring,
  ] as unknown as readonly Cache<KubeObject>[];
  for (const cache of owned) {
    cache.onChange((change) => {
      const names = [change.before, change.after].map((object) => object?.metadata.labels?.[labels.cluster]);
      for (const name of new Set(names)) if (name !== undefined) changed(`${change.namespace}/${name}`);
    });
  }
  // Any policy in the namespace may select a cluster's members.
  caches.networkPolicies?.onChange(({ namespace }) => {
    for (const { metadata } of caches.clusters.list(namespace)) changed(`${namespace}/${metadata.name}`);
  });
  caches.users?.onChange(({ before, after }) => {
    // A RaftUser that gets its login may turn authentication on.
    const reasonOf = (user: typeof after) => user?.status?.conditions?.[0]?.reason;
    if (after !== null && reasonOf(before) !== reasonOf(after)) changed(clusterKeyOf(after));
  });
  caches.nodes?.onChange((change) => {
    if (!hasNewContent(change)) return;
    for (const { metadata, spec } of caches.pods.list()) {
      if (spec?.nodeName === change.name) changed(`${metadata.namespace}/${metadata.labels?.[labels.cluster]}`);
    }
  });
  caches.namespaces?.onChange((change) => {
    if (change.after?.metadata.deletionTimestamp === undefined) return;
    for (const { metadata } of caches.clusters.list(change.name)) changed(`${metadata.namespace}/${metadata.name}`);
  });
}

/** Calls `changed` with the key of each RaftCluster whose backups a change affects, even if it does not exist. */
export function onBackupChange(
  { clusters, backups, deployments }: OperatorCaches,
  changed: (key: string) => void,
): void {
  clusters.onChange(({ namespace, name }) => changed(`${namespace}/${name}`));
  backups?.runs.onChange(({ namespace, before, after }) => {
    const name = (after ?? before)?.spec?.clusterName;
    if (name !== undefined) changed(`${namespace}/${name}`);
  });
  const owned = [backups?.jobs, deployments] as unknown as readonly (Cache<KubeObject> | undefined)[];
  for (const cache of owned) {
    cache?.onChange(({ namespace, before, after }) => {
      changed(`${namespace}/${(after ?? before)?.metadata.labels?.[labels.cluster]}`);
    });
  }
}

/** Calls `changed` with the key of each RaftCluster whose RaftUsers a change affects, even if it does not exist. */
export function onUserChange(caches: OperatorCaches, changed: (key: string) => void): void {
  const { clusters, users, secrets, networkPolicies, namespaces } = caches;
  // Policies and the labels of a RaftUser's namespace determine whether its application can connect.
  networkPolicies?.onChange(({ namespace }) => {
    for (const { metadata } of clusters.list(namespace)) changed(`${namespace}/${metadata.name}`);
  });
  namespaces?.onChange(({ name }) => {
    for (const user of users?.list(name) ?? []) changed(clusterKeyOf(user));
  });
  clusters.onChange(({ namespace, name, before, after }) => {
    if (factsForUsers(before) !== factsForUsers(after)) changed(`${namespace}/${name}`);
  });
  users?.onChange(({ before, after }) => {
    const user = after ?? before;
    if (user) changed(clusterKeyOf(user));
  });
  secrets.onChange(({ namespace, before, after }) => {
    const found = (after ?? before)?.metadata.labels;
    changed(`${found?.[labels.clusterNamespace] ?? namespace}/${found?.[labels.cluster]}`);
  });
}

/**
 * The RaftCluster fields that RaftUsers depend on. Only these are compared, because the full status changes at every
 * step of a rollout.
 */
function factsForUsers(cluster: Stored<RaftClusterObject> | null): string {
  const { clusterID, conditions, follow, members, currentVersion } = cluster?.status ?? {};
  const isAvailable = conditions?.find(({ type }) => type === 'Available')?.status === 'True';
  const hasReadyVoter = members?.some(({ ready, role }) => ready && (role === 'Leader' || role === 'Follower'));
  const { uid, generation } = cluster?.metadata ?? {};
  const isAuthEnabled = conditions?.find(({ type }) => type === 'AccessRestricted')?.reason === 'Authentication';
  return JSON.stringify([
    uid,
    generation,
    clusterID,
    isAvailable,
    hasReadyVoter,
    isAuthEnabled,
    follow?.state,
    currentVersion,
  ]);
}

/**
 * Whether a change to a node may affect a cluster. Metadata-only changes are ignored, because kubelets update their
 * nodes constantly.
 */
function hasNewContent({ before, after }: Change<KubeObject>): boolean {
  const reported = (object: KubeObject | null) => JSON.stringify({ ...object, metadata: undefined });
  return reported(before) !== reported(after);
}

async function mayList(api: KubeApi, kind: Kind<KubeObject>, scope: Scope = {}): Promise<boolean> {
  try {
    await api.list(kind, scope, { pageSize: 1, firstPageOnly: true });
    return true;
  } catch (error) {
    if (isKubeError(error, 'Forbidden', 'KindNotServed', 'NotFound')) return false;
    throw error;
  }
}
