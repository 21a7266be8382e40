/** The members' data has diverged. */
import { CLUSTER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const corrupt: Alert = {
  name: 'QuorateCorrupt',
  severity: 'critical',
  for: '0m',
  expr: (labels) => `max by (${CLUSTER_LABELS}) (${series('quorate_corrupt_members', labels)}) > 0`,
  summary:
    'The data of the members of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} differs: writes are ' +
    'rejected',
  description:
    'The members have different hashes for the same revision (CORRUPT alarm). Changes to keys and leases are ' +
    'rejected to contain the corruption. Reads still succeed, but reads from the member named in the alarm ' +
    'cannot be trusted.',
};
