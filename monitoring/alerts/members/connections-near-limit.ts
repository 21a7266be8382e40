/** Client connections or file descriptors are running out. */
import { MEMBER_LABELS } from '../../labels.ts';
import { processSeries, series } from '../series.ts';
import type { Alert } from '../types.ts';

export const connectionsNearLimit: Alert = {
  name: 'QuorateConnectionsNearLimit',
  severity: 'warning',
  for: '10m',
  expr: (
    labels,
  ) => `max by (${MEMBER_LABELS}) (${series('quorate_client_connections', labels)} / ${series('quorate_client_connections_limit', labels)}) > 0.8
      or max by (${MEMBER_LABELS}) (${processSeries('process_open_fds', labels)} / ${processSeries('process_max_fds', labels)}) > 0.8`,
  summary:
    '{{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} uses {{ $value | ' +
    'humanizePercentage }} of its connections or file descriptors',
  description:
    'At the limit, the member closes connections of the host that has the most. A client may be leaking ' +
    'connections.',
};
