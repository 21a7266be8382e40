/** Tells the Prometheus operator which pods to scrape (github.com/prometheus-operator/prometheus-operator). */
import { labels, monitor, setLabel } from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import type { Kind, KubeObject } from '../kube/types.ts';
import { childMeta } from './child-meta.ts';

type Relabeling = Readonly<Record<string, unknown>>;

export type PodMonitor = KubeObject & {
  readonly spec: {
    readonly selector: { readonly matchLabels: Readonly<Record<string, string>> };
    readonly podTargetLabels: readonly string[];
    readonly podMetricsEndpoints: readonly {
      readonly port: string;
      readonly path: string;
      readonly interval?: string;
      readonly metricRelabelings?: readonly Relabeling[];
      readonly relabelings?: readonly Relabeling[];
    }[];
  };
};

export const podMonitorKind: Kind<PodMonitor> = {
  apiVersion: 'monitoring.coreos.com/v1',
  kind: 'PodMonitor',
  plural: 'podmonitors',
  namespaced: true,
};

export function podMonitor(cluster: RaftCluster): PodMonitor {
  const {
    etcdMetrics = 'Disabled',
    scrapeIntervalSeconds,
    relabelings = [],
    metricRelabelings = [],
  } = cluster.spec.monitoring;
  const targetRelabelings = [...(etcdMetrics === 'Disabled' ? [] : [etcdJob(cluster)]), ...relabelings];
  const endpoint = {
    port: 'health',
    path: '/metrics',
    ...(scrapeIntervalSeconds === undefined ? {} : { interval: `${scrapeIntervalSeconds}s` }),
    ...(targetRelabelings.length > 0 ? { relabelings: targetRelabelings } : {}),
    ...(metricRelabelings.length > 0 ? { metricRelabelings } : {}),
  };
  return {
    apiVersion: podMonitorKind.apiVersion,
    kind: podMonitorKind.kind,
    metadata: childMeta(cluster, monitor(cluster.metadata.name), cluster.spec.monitoring.labels),
    spec: {
      selector: { matchLabels: { [labels.cluster]: cluster.metadata.name } },
      podTargetLabels: [labels.cluster, labels.set],
      podMetricsEndpoints: [endpoint],
    },
  };
}

/**
 * Sets the `job` label of the voters, because etcd's alerts select `job=~".*etcd.*"`. Read replicas keep their label,
 * because etcdInsufficientMembers expects every target to be a voter.
 */
function etcdJob({ metadata: { namespace, name } }: RaftCluster): Relabeling {
  return {
    action: 'replace',
    sourceLabels: [`__meta_kubernetes_pod_label_${labels.set.replaceAll(/\W/g, '_')}`],
    regex: setLabel('Voters'),
    targetLabel: 'job',
    replacement: `${namespace}/${name}-etcd`,
  };
}
