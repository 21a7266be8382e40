/** Reconciliations are failing, or the API server rejects the operator's writes. */
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const reconcileFailing: Alert = {
  name: 'QuorateReconcileFailing',
  severity: 'warning',
  for: '15m',
  expr: (labels) => `sum by (error) (increase(${series('quorate_operator_reconcile_errors_total', labels)}[15m])) > 5`,
  summary: 'Reconciliations are failing, or their writes are rejected: {{ $labels.error }}',
  description: 'The operator retries with backoff. Its log shows the cluster, the object and the error.',
};
