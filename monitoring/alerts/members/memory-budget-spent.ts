/** Requests fail or wait because clients hold the whole memory budget. */
import { MEMBER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const memoryBudgetSpent: Alert = {
  name: 'QuorateMemoryBudgetSpent',
  severity: 'warning',
  for: '10m',
  expr: (labels) => `sum by (${MEMBER_LABELS}) (rate(${series('quorate_memory_budget_refusals_total', labels)}[5m])) > 0
      or sum by (${MEMBER_LABELS}) (${series('quorate_queued_requests', labels, 'queue="memory"')}) > 0`,
  summary:
    'Clients have spent the memory budget of {{ $labels.pod }} of {{ $labels.namespace }}/{{ ' +
    '$labels.quorate_dev_cluster }}',
  description: 'Requests of the largest consumers wait or fail. Run quorate top to find these clients.',
};
