/** A volume is nearly full, so writes that would grow the store are rejected. */
import { MEMBER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const noSpace: Alert = {
  name: 'QuorateNoSpace',
  severity: 'critical',
  for: '1m',
  expr: (labels) => `max by (${MEMBER_LABELS}) (${series('quorate_no_space', labels)}) == 1`,
  summary:
    '{{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} is out of disk space: ' +
    'writes are rejected',
  description:
    'Free space on the volume is below the configured minimum. Writes that grow the store fail with HTTP 507 ' +
    'on every member. Deletes, compaction and membership changes still work.',
};
