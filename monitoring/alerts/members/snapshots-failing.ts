/** Snapshot transfers are failing. */
import { CLUSTER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const snapshotsFailing: Alert = {
  name: 'QuorateSnapshotsFailing',
  severity: 'warning',
  for: '5m',
  expr: (labels) =>
    `sum by (${CLUSTER_LABELS}) (increase(${series('quorate_snapshots_sent_total', labels, 'outcome="Failed"')}[15m])) > 3`,
  summary: 'Snapshot transfers in {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} are failing',
  description: 'A member that has fallen behind the retained log cannot catch up without a snapshot.',
};
