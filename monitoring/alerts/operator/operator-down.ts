/** Prometheus cannot scrape any operator. */
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const operatorDown: Alert = {
  name: 'QuorateOperatorDown',
  severity: 'warning',
  for: '10m',
  expr: (labels) => `absent(${series('quorate_operator_leader', labels)})`,
  summary: 'No Quorate operator is running',
  description:
    'Clusters keep serving, but no members are replaced, scaled or updated, and no certificates are renewed, ' +
    'until an operator runs.',
};
