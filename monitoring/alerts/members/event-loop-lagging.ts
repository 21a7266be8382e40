/** The main thread is overloaded, blocked or throttled. */
import { MEMBER_LABELS } from '../../labels.ts';
import { processSeries } from '../series.ts';
import type { Alert } from '../types.ts';

export const eventLoopLagging: Alert = {
  name: 'QuorateEventLoopLagging',
  severity: 'warning',
  for: '10m',
  expr: (labels) =>
    `max by (${MEMBER_LABELS}) (avg_over_time(${processSeries('nodejs_eventloop_lag_p99_seconds', labels)}[5m])) > 0.2`,
  summary:
    'The event loop of {{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} lags by {{ ' +
    '$value | humanizeDuration }} (p99)',
  description: 'The lag delays every request and heartbeat. Check for CPU throttling, and run quorate top.',
};
