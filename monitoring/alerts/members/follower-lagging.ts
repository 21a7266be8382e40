/** A member is falling behind the leader. */
import { CLUSTER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const followerLagging: Alert = {
  name: 'QuorateFollowerLagging',
  severity: 'warning',
  for: '10m',
  expr: (labels) => `max by (${CLUSTER_LABELS}, peer) (${series('quorate_peer_entries_behind', labels)}) > 5000`,
  summary:
    'Member {{ $labels.peer }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} is {{ $value | humanize }} entries behind',
  description:
    'The member cannot contribute to a quorum until it catches up, so the cluster tolerates fewer failures. ' +
    'Reads on this member are delayed.',
};
