/** `spec.monitoring`: the Prometheus and Grafana objects of a cluster. */
import { z } from 'zod';
import { foreignKeys } from './fields.ts';

const monitoringMode = z.enum(['Auto', 'Enabled', 'Disabled']);

export const monitoring = z.object({
  podMonitor: monitoringMode
    .default('Auto')
    .describe('PodMonitor of the members. Auto: if the API server has the kind. Enabled: Degraded without it.'),
  prometheusRule: monitoringMode
    .default('Auto')
    .describe(
      'Alerts of this cluster. Auto: if the API server has the kind, and the chart does not bring them. Enabled: Degraded without it.',
    ),
  dashboards: monitoringMode
    .default('Auto')
    .describe(
      "GrafanaDashboard of this cluster's members. Auto: if the API server has the kind. Enabled: Degraded without it.",
    ),
  labels: foreignKeys('labels')
    .default({})
    .describe(
      "More labels of these objects. Prometheus chooses by them: one of the chart kube-prometheus-stack takes only what has the label release with its release's name.",
    ),
});
