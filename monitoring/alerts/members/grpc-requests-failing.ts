/** etcd API calls are failing with server errors. */
import { MEMBER_LABELS } from '../../labels.ts';
import { FAST_CALLS, SERVER_ERRORS } from '../grpc.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const grpcRequestsFailing: Alert = {
  name: 'QuorateGrpcRequestsFailing',
  severity: 'critical',
  for: '10m',
  expr: (
    labels,
  ) => `sum by (${MEMBER_LABELS}) (rate(${series('quorate_grpc_requests_total', labels, FAST_CALLS, SERVER_ERRORS)}[5m]))
      / sum by (${MEMBER_LABELS}) (rate(${series('quorate_grpc_requests_total', labels, FAST_CALLS)}[5m])) > 0.05`,
  summary:
    '{{ $value | humanizePercentage }} of etcd API calls to {{ $labels.pod }} of {{ $labels.namespace }}/{{ ' +
    '$labels.quorate_dev_cluster }} are failing',
  description:
    'Reads, writes or lease calls fail or time out. The member may be overloaded, out of space or without a ' +
    'leader.',
};
