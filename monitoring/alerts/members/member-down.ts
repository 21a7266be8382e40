/** Prometheus cannot scrape a member's pod. */
import { CLUSTER_LABEL } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const memberDown: Alert = {
  name: 'QuorateMemberDown',
  severity: 'warning',
  for: '5m',
  expr: (labels) => `${series('up', labels, `${CLUSTER_LABEL}!=""`)} == 0`,
  summary: '{{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} is down',
  description:
    'Prometheus cannot scrape this member: it is not running, cannot start, or its node is unreachable. The ' +
    'cluster stays available while the other members have quorum.',
};
