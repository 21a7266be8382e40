/** Operators are running, but none holds the leader election Lease. */
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const operatorNoLeader: Alert = {
  name: 'QuorateOperatorNoLeader',
  severity: 'warning',
  for: '5m',
  expr: (labels) => `sum by (namespace) (${series('quorate_operator_leader', labels)}) == 0`,
  summary: 'No Quorate operator replica is the leader',
  description:
    'No replica holds the leader election Lease, so no members are replaced, scaled or updated, and no ' +
    'certificates are renewed.',
};
