/** Client requests are failing with server errors. */
import { CLUSTER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const requestsFailing: Alert = {
  name: 'QuorateRequestsFailing',
  severity: 'critical',
  for: '10m',
  expr: (labels) =>
    `sum by (${CLUSTER_LABELS}) (rate(${series('quorate_http_requests_total', labels, 'code=~"5.."', clients)}[5m]))
      / sum by (${CLUSTER_LABELS}) (rate(${series('quorate_http_requests_total', labels, clients)}[5m])) > 0.05`,
  summary:
    '{{ $value | humanizePercentage }} of requests to {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster ' +
    '}} are failing',
  description:
    'Members are returning server errors (5xx). The client library retries on other members, so applications ' +
    'see only the requests that fail on every attempt.',
};

/** Excludes probes, for which 503 is a valid response. */
const clients = 'route!~"/livez|/readyz|/metrics"';
