/** A standby cluster is falling behind the cluster that it replicates. */
import { CLUSTER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const standbyBehind: Alert = {
  name: 'QuorateStandbyBehind',
  severity: 'warning',
  for: '5m',
  expr: (labels) => `max by (${CLUSTER_LABELS}) (${series('quorate_follow_behind_seconds', labels)}) > 60`,
  summary:
    'Standby {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} is {{ $value | humanizeDuration }} ' +
    'behind its source cluster',
  description: 'If the source cluster were lost now, the writes that have not been replicated would be lost.',
};
