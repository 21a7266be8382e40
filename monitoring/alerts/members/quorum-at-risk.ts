/**
 * The cluster would lose quorum if one more voter failed. Excludes clusters of one or two voters, for which this is
 * always true.
 */
import { CLUSTER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const quorumAtRisk: Alert = {
  name: 'QuorateQuorumAtRisk',
  severity: 'warning',
  for: '5m',
  expr: (labels) =>
    `max by (${CLUSTER_LABELS}) (${series('quorate_quorum_critical', labels)}) == 1
      and on (${CLUSTER_LABELS}) max by (${CLUSTER_LABELS}) (${series('quorate_cluster_members', labels, 'role="Voter"')}) >= 3`,
  summary: '{{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} will lose quorum if one more voter fails',
  description:
    'Writes stop if one more voter fails. In a cluster of three voters, this means that one is down. A normal ' +
    'restart finishes before this alert fires.',
};
