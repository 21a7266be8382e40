/** Watch clients read more slowly than the store changes. */
import { MEMBER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const slowWatchers: Alert = {
  name: 'QuorateSlowWatchers',
  severity: 'info',
  for: '30m',
  expr: (labels) => `max by (${MEMBER_LABELS}) (${series('quorate_slow_watchers', labels)}) > 0`,
  summary:
    '{{ $value | humanize }} watches on {{ $labels.pod }} of {{ $labels.namespace }}/{{ ' +
    '$labels.quorate_dev_cluster }} are falling behind',
  description: 'These watchers receive events late. A watch is canceled when its next revision is compacted.',
};
