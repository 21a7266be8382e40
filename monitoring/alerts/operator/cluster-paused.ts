/** A cluster was probably left paused by mistake. */
import { condition } from '../conditions.ts';
import type { Alert } from '../types.ts';

export const clusterPaused: Alert = {
  name: 'QuorateClusterPaused',
  severity: 'info',
  for: '1d',
  expr: (labels) => `${condition('Paused', 'True', labels)} == 1`,
  summary: '{{ $labels.namespace }}/{{ $labels.name }} has been paused for a day',
  description:
    'While spec.paused is true, the operator does not replace, scale or update members, and does not renew ' +
    'certificates, which can expire.',
};
