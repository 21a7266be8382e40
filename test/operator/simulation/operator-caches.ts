/** The caches of one simulated operator process. */
import { labels } from '../../../operator/api/names.ts';
import type { OperatorCaches } from '../../../operator/cache/caches.ts';
import {
  deploymentKind,
  endpointSliceKind,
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
} from '../../../operator/kube/kinds.ts';
import type { Kind, KubeObject } from '../../../operator/kube/types.ts';
import { raftClusterKind } from '../../../operator/observe/cluster-kind.ts';
import { raftBackupKind } from '../../../operator/observe/jobs/backup-runs.ts';
import { raftUserKind } from '../../../operator/observe/user-kind.ts';
import { grafanaDashboardKind } from '../../../operator/resources/grafana-dashboard.ts';
import { podMonitorKind } from '../../../operator/resources/pod-monitor.ts';
import { prometheusRuleKind } from '../../../operator/resources/prometheus-rule.ts';
import type { ObjectStore } from './object-store.ts';
import { PromptCache, StaleCache } from './stale-cache.ts';

export const monitoringKinds: readonly Kind<KubeObject>[] = [podMonitorKind, prometheusRuleKind, grafanaDashboardKind];

export function watchStore(store: ObjectStore): OperatorCaches & { readonly all: readonly StaleCache<KubeObject>[] } {
  const all: StaleCache<KubeObject>[] = [];
  const cacheOf = <T extends KubeObject>(kind: Kind<T>, label: string | null = labels.cluster): StaleCache<T> => {
    const cache = new StaleCache(kind, store, label);
    all.push(cache as unknown as StaleCache<KubeObject>);
    return cache;
  };
  return {
    clusters: cacheOf(raftClusterKind, null),
    statefulSets: cacheOf(statefulSetKind),
    pods: cacheOf(podKind),
    claims: cacheOf(persistentVolumeClaimKind),
    budgets: cacheOf(podDisruptionBudgetKind),
    secrets: cacheOf(secretKind),
    services: cacheOf(serviceKind),
    endpointSlices: cacheOf(endpointSliceKind),
    deployments: new PromptCache(deploymentKind, store, labels.cluster),
    networkPolicies: cacheOf(networkPolicyKind, null),
    monitoring: monitoringKinds.map((kind) => new PromptCache(kind, store, labels.cluster)),
    backups: { runs: new PromptCache(raftBackupKind, store, null), jobs: cacheOf(jobKind) },
    users: cacheOf(raftUserKind, null),
    nodes: cacheOf(nodeKind, null),
    persistentVolumes: cacheOf(persistentVolumeKind, null),
    storageClasses: cacheOf(storageClassKind, null),
    namespaces: cacheOf(namespaceKind, null),
    all,
  };
}
