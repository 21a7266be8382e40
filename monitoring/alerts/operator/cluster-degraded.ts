/** A cluster has been degraded for a long time. */
import { condition } from '../conditions.ts';
import type { Alert } from '../types.ts';

export const clusterDegraded: Alert = {
  name: 'QuorateClusterDegraded',
  severity: 'warning',
  for: '30m',
  expr: (labels) => `${condition('Degraded', 'True', labels)} == 1`,
  summary: '{{ $labels.namespace }}/{{ $labels.name }} has been degraded for 30 minutes',
  description:
    'The cluster has a problem, such as a failed member, that the operator has not repaired in that time. The ' +
    'Degraded condition shows the cause.',
};
