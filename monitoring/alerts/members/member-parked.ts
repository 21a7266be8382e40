/** A member has been parked (running, but not participating in Raft) for longer than a bootstrap or join takes. */
import { MEMBER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const memberParked: Alert = {
  name: 'QuorateMemberParked',
  severity: 'warning',
  for: '10m',
  expr: (labels) => `max by (${MEMBER_LABELS}, reason) (${series('quorate_parked', labels, 'reason!="Damaged"')}) == 1`,
  summary:
    '{{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} is parked: {{ $labels.reason }}',
  description: 'The member is running but has stopped participating in the cluster. The reason label shows why.',
};
