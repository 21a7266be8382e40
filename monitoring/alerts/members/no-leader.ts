/** No member has a leader. */
import { CLUSTER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const noLeader: Alert = {
  name: 'QuorateNoLeader',
  severity: 'critical',
  for: '1m',
  expr: (labels) => `max by (${CLUSTER_LABELS}) (${series('quorate_leader_known', labels)}) == 0`,
  summary: '{{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} has no leader',
  description:
    'No reachable member has a leader, so writes and linearizable reads time out. Either a quorum of voters is ' +
    'not running, or the voters cannot reach each other.',
};
