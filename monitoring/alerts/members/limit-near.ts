/** A prefix is close to its quota. */
import { CLUSTER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const limitNear: Alert = {
  name: 'QuorateLimitNear',
  severity: 'warning',
  for: '10m',
  expr: (labels) =>
    `max by (${CLUSTER_LABELS}, prefix) (${shareOf('keys', labels)} > 0.9 or ${shareOf('bytes', labels)} > 0.9)`,
  summary:
    'Prefix {{ $labels.prefix }} in {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} uses {{ $value | ' +
    'humanizePercentage }} of its quota',
  description:
    'When the quota is reached, writes that add data under this prefix are rejected. Other prefixes are not affected.',
};

function shareOf(what: 'keys' | 'bytes', labels: string): string {
  return `${series(`quorate_prefix_${what}`, labels)} / ${series(`quorate_prefix_${what}_limit`, labels)}`;
}
