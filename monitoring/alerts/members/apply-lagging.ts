/** A member applies entries more slowly than they are committed. */
import { MEMBER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const applyLagging: Alert = {
  name: 'QuorateApplyLagging',
  severity: 'warning',
  for: '10m',
  expr: (labels) =>
    `max by (${MEMBER_LABELS}) (${series('quorate_commit_index', labels)} - ${series('quorate_applied_index', labels)}) > 5000`,
  summary:
    '{{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} has {{ $value | humanize ' +
    '}} committed entries left to apply',
  description:
    'The member applies committed entries more slowly than they arrive, which delays responses to its clients.',
};
