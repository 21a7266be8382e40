/** The members' wall clocks differ. */
import { CLUSTER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const clockSkew: Alert = {
  name: 'QuorateClockSkew',
  severity: 'warning',
  for: '10m',
  expr: (labels) => `max by (${CLUSTER_LABELS}) (abs(${series('quorate_peer_clock_skew_seconds', labels)})) > 1`,
  summary:
    'Clocks in {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} differ by {{ $value | humanizeDuration ' +
    '}}',
  description: 'Skew affects token expiry and point-in-time recovery. Check time synchronization on the nodes.',
};
