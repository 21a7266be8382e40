/** The collapsed rows of the operator dashboard: first its work on the clusters, then its own health. */
import { eventGraph, graph, query, withAlerts } from '../panels.ts';
import type { Row } from '../types.ts';
import { backupAge, CLUSTERS, countEvents } from './queries.ts';

/** Restricts process metrics to operators, by joining on a metric that only operators export. */
const OPERATORS = 'and on (instance) quorate_operator_leader';

const quantile = (q: number, histogram: string, by: string): string =>
  `histogram_quantile(${q}, sum by (${by}) (rate(${histogram}_bucket[$__rate_interval])))`;

export const rows: readonly Row[] = [
  {
    title: 'Actions',
    panels: [
      eventGraph(
        'Actions',
        'none',
        'Actions on members, pods and volumes per five minutes.',
        query('{{kind}}: {{outcome}}', countEvents('kind, outcome', 'quorate_operator_acts_total')),
      ),
      eventGraph(
        'Child object writes',
        'none',
        'Writes per five minutes. Should be 0 in a steady state; otherwise another controller is reverting ' +
          "the operator's changes.",
        query('{{verb}} {{kind}}', countEvents('verb, kind', 'quorate_operator_child_writes_total')),
      ),
      graph(
        'Status updates and dropped events',
        'none',
        'Per five minutes.',
        query('status', 'sum(increase(quorate_operator_status_writes_total[5m]))'),
        query('events dropped', 'sum(increase(quorate_operator_events_dropped_total[5m]))'),
      ),
    ],
  },
  {
    title: 'Conditions and certificates',
    panels: [
      graph(
        'Clusters by readiness',
        'none',
        'Clusters by the status of their Ready condition.',
        query('Ready={{state}}', 'sum by (state) (quorate_operator_clusters)'),
      ),
      withAlerts(
        ['QuorateDisruptionBudgetMissing', 'QuorateVotersShareNode'],
        graph(
          'Conditions',
          'none',
          'Clusters by condition. Ready, Available and MembersUpToDate should be True; Degraded and ' +
            'DrainBlocked should be False.',
          query('{{type}}={{status}}', `sum by (type, status) (quorate_operator_cluster_condition{${CLUSTERS}})`),
        ),
      ),
      graph(
        'Members',
        'none',
        'Members of all clusters.',
        query('{{role}}, ready={{ready}}', 'sum by (role, ready) (quorate_operator_members)'),
      ),
      graph(
        'Certificates',
        's',
        'Time until the certificates expire. The operator renews its own well in advance.',
        query(
          '{{namespace}}/{{name}} {{certificate}}',
          `min by (namespace, name, certificate) (quorate_operator_certificate_expiry_timestamp_seconds{${CLUSTERS}}) - time()`,
        ),
      ),
    ],
  },
  {
    title: 'Backups',
    panels: [
      withAlerts(
        ['QuorateBackupOverdue'],
        graph(
          'Age of the latest verified backup',
          's',
          'How much data a restore of this backup would lose.',
          query('{{namespace}}/{{name}}', backupAge),
        ),
      ),
      eventGraph(
        'Runs',
        'none',
        'Finished backups per hour, by outcome.',
        query(
          '{{namespace}}/{{name}} {{outcome}}',
          `sum by (namespace, name, outcome) (increase(quorate_operator_backup_runs_total{${CLUSTERS}}[1h]))`,
        ),
      ),
    ],
  },
  {
    title: 'Reconciliations',
    panels: [
      graph(
        'Reconciliations',
        'ops',
        'RaftCluster reconciliations, by result.',
        query(
          '{{result}}',
          'sum by (result) (rate(quorate_operator_reconcile_duration_seconds_count[$__rate_interval]))',
        ),
      ),
      graph(
        'Reconciliation duration',
        's',
        'Includes requests to the members and the API server.',
        query('p50', quantile(0.5, 'quorate_operator_reconcile_duration_seconds', 'le')),
        query('p99', quantile(0.99, 'quorate_operator_reconcile_duration_seconds', 'le')),
      ),
      withAlerts(
        ['QuorateReconcileFailing'],
        eventGraph(
          'Errors',
          'none',
          'Failed reconciliations and rejected object writes per five minutes, by error code. All are retried.',
          query('{{error}}', countEvents('error', 'quorate_operator_reconcile_errors_total')),
        ),
      ),
      graph(
        'Queue',
        'none',
        'RaftClusters that are queued or being reconciled.',
        query('waiting {{pod}}', 'quorate_operator_queue_depth'),
        query('running {{pod}}', 'quorate_operator_queue_running'),
      ),
      withAlerts(
        ['QuorateOperatorQueueStuck'],
        graph(
          'Queue wait time',
          's',
          'Should be near zero; otherwise there are too few workers, or they are blocked.',
          query('p99', quantile(0.99, 'quorate_operator_queue_wait_seconds', 'le')),
          query('oldest in the queue', 'max(quorate_operator_queue_oldest_seconds)'),
        ),
      ),
    ],
  },
  {
    title: 'API server',
    panels: [
      graph(
        'Requests',
        'ops',
        'Requests by verb and status code.',
        query(
          '{{verb}} {{code}}',
          'sum by (verb, code) (rate(quorate_operator_kube_requests_total[$__rate_interval]))',
        ),
      ),
      graph(
        'Request latency (p99)',
        's',
        'Excludes watches.',
        query('{{verb}}', quantile(0.99, 'quorate_operator_kube_request_duration_seconds', 'verb, le')),
      ),
      eventGraph(
        'Throttled',
        's',
        'Seconds of throttling delay per five minutes.',
        query('{{pod}}', 'increase(quorate_operator_kube_throttled_seconds_total[5m])'),
      ),
      graph(
        'Watch idle time',
        's',
        'Time since the last message from the API server for each kind. Bookmarks arrive about once a minute.',
        query('{{kind}}', 'max by (kind) (quorate_operator_cache_contact_age_seconds)'),
      ),
      eventGraph(
        'List and watch restarts',
        'none',
        'Restarts after a failure, per five minutes.',
        query('{{kind}}', 'sum by (kind) (increase(quorate_operator_cache_failures_total[5m]))'),
      ),
      withAlerts(
        ['QuorateOperatorNoLeader'],
        eventGraph(
          'Lease',
          'none',
          'The current leader, and failed attempts to acquire or renew the Lease per five minutes.',
          query('leader: {{pod}}', 'max by (pod) (quorate_operator_leader)'),
          query('failed: {{pod}}', 'increase(quorate_operator_lease_failures_total[5m])'),
        ),
      ),
    ],
  },
  {
    title: 'Process',
    panels: [
      graph(
        'CPU',
        'none',
        'Cores in use.',
        query('{{pod}}', `rate(process_cpu_seconds_total[$__rate_interval]) ${OPERATORS}`),
      ),
      graph('Memory', 'bytes', 'Resident memory.', query('{{pod}}', `process_resident_memory_bytes ${OPERATORS}`)),
      graph(
        'Event loop',
        's',
        'The longest stall between two scrapes, without the sampling interval of 10 ms.',
        query('{{pod}}', `clamp_min(nodejs_eventloop_lag_max_seconds - 0.01, 0) ${OPERATORS}`),
      ),
    ],
  },
];
