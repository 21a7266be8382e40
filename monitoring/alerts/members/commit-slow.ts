/** Commit latency is high. */
import { CLUSTER_LABELS } from '../../labels.ts';
import { quantile } from '../series.ts';
import type { Alert } from '../types.ts';

export const commitSlow: Alert = {
  name: 'QuorateCommitSlow',
  severity: 'warning',
  for: '10m',
  expr: (labels) => `${quantile(0.99, 'quorate_quorum_seconds', labels, CLUSTER_LABELS)} > 0.25`,
  summary:
    'Writes in {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} take {{ $value | humanizeDuration }} to reach a quorum (p99)',
  description:
    'Commit latency runs from the append on the leader until a quorum has the entry on disk. The usual cause ' +
    'is the slowest disk in the fastest quorum, or the network between the members.',
};
