/** A change has exceeded its progress deadline. */
import { condition } from '../conditions.ts';
import type { Alert } from '../types.ts';

export const progressStalled: Alert = {
  name: 'QuorateProgressStalled',
  severity: 'warning',
  for: '1m',
  expr: (labels) => `${condition('Progressing', 'False', labels)} == 1`,
  summary: '{{ $labels.namespace }}/{{ $labels.name }} is making no progress',
  description:
    'A change has exceeded spec.progressDeadlineSeconds. status.plan shows the next action and its blockers.',
};
