/** `spec.monitoring`: the Prometheus and Grafana objects of a cluster. */
import * as z from 'zod';
import { foreignKeys, opaque } from './fields.ts';

const monitoringMode = z.enum(['Auto', 'Enabled', 'Disabled']);

export const monitoring = z.object({
  podMonitor: monitoringMode
    .default('Auto')
    .describe(
      'Whether to create a PodMonitor for the members. Auto: if the CRD is installed. Enabled: always; the cluster is Degraded if the CRD is missing. Defaults to Auto.',
    ),
  scrapeIntervalSeconds: z
    .int()
    .min(1)
    .max(3600)
    .optional()
    .describe("Scrape interval of the PodMonitor, in seconds. Defaults to Prometheus's global interval."),
  relabelings: z
    .array(opaque)
    .max(64)
    .optional()
    .describe("Target relabelings, as in a PodMonitor endpoint. They run after the operator's own."),
  metricRelabelings: z.array(opaque).max(64).optional().describe('Metric relabelings, as in a PodMonitor endpoint.'),
  prometheusRule: monitoringMode
    .default('Auto')
    .describe(
      "Whether to create a PrometheusRule with this cluster's alerts. Auto: if the CRD is installed and the Helm chart does not provide the alerts. Enabled: always; the cluster is Degraded if the CRD is missing. Defaults to Auto.",
    ),
  dashboards: monitoringMode
    .default('Auto')
    .describe(
      "Whether to create a GrafanaDashboard for this cluster's members. Auto: if the CRD is installed. Enabled: always; the cluster is Degraded if the CRD is missing. Defaults to Auto.",
    ),
  etcdMetrics: z
    .enum(['Disabled', 'Basic', 'Extensive'])
    .optional()
    .describe(
      "Whether members also serve etcd's metrics, for existing etcd alerts and dashboards. Extensive adds histograms of gRPC latency. If enabled, the PodMonitor sets the job label of voters to NAMESPACE/NAME-etcd, which those alerts select. A change restarts the members one at a time. Defaults to Disabled.",
    ),
  labels: foreignKeys('labels')
    .default({})
    .describe(
      'Additional labels for these objects, so that Prometheus selects them. For example, kube-prometheus-stack selects only objects whose release label is its Helm release name.',
    ),
});
