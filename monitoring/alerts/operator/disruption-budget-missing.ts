/** No PodDisruptionBudget protects the cluster from node drains. */
import { condition } from '../conditions.ts';
import type { Alert } from '../types.ts';

export const disruptionBudgetMissing: Alert = {
  name: 'QuorateDisruptionBudgetMissing',
  severity: 'warning',
  for: '15m',
  expr: (labels) => `${condition('DisruptionBudget', 'False', labels, ['Hibernating', 'TooFewVoters'])} == 1`,
  summary: '{{ $labels.namespace }}/{{ $labels.name }} has no PodDisruptionBudget',
  description:
    'Draining several nodes at once can break quorum. The DisruptionBudget condition shows why there is no budget.',
};
