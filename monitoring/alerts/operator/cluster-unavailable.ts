/** The operator cannot find a quorum. */
import { condition } from '../conditions.ts';
import type { Alert } from '../types.ts';

export const clusterUnavailable: Alert = {
  name: 'QuorateClusterUnavailable',
  severity: 'critical',
  for: '2m',
  expr: (labels) => `${condition('Available', 'False', labels, ['Hibernating'])} == 1`,
  summary: '{{ $labels.namespace }}/{{ $labels.name }} is unavailable',
  description:
    'The operator cannot find a quorum of voters, so writes and linearizable reads fail. The Available ' +
    'condition lists the missing members.',
};
