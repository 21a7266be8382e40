/** Clusters wait too long to be reconciled. */
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const operatorQueueStuck: Alert = {
  name: 'QuorateOperatorQueueStuck',
  severity: 'warning',
  for: '10m',
  expr: (labels) => `max(${series('quorate_operator_queue_oldest_seconds', labels)}) > 300`,
  summary: 'A cluster has waited {{ $value | humanizeDuration }} to be reconciled',
  description:
    'The operator cannot keep up with its work queue. It lacks resources, or the API server is throttling it.',
};
