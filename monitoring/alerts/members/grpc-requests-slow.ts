/** etcd API latency is high. */
import { MEMBER_LABELS } from '../../labels.ts';
import { FAST_CALLS } from '../grpc.ts';
import { quantile } from '../series.ts';
import type { Alert } from '../types.ts';

export const grpcRequestsSlow: Alert = {
  name: 'QuorateGrpcRequestsSlow',
  severity: 'warning',
  for: '10m',
  expr: (labels) => `${quantile(0.99, 'quorate_grpc_request_seconds', labels, MEMBER_LABELS, FAST_CALLS)} > 0.5`,
  summary:
    'etcd API calls to {{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} take {{ ' +
    '$value | humanizeDuration }} (p99)',
  description: 'The slow_request lines in the log of the member name the clients and keys.',
};
