/** Defines all of the operator's metrics and their help texts. */
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from 'prom-client';
import { actionKinds } from '../plan/action-table.ts';

export type OperatorMetrics = {
  readonly registry: Registry;
  readonly leader: Gauge;
  readonly reconcileSeconds: Histogram<'result'>;
  readonly reconcileErrors: Counter<'error'>;
  readonly queueDepth: Gauge;
  readonly queueRunning: Gauge;
  readonly queueOldestSeconds: Gauge;
  readonly queueWaitSeconds: Histogram;
  readonly actions: Counter<'kind' | 'outcome'>;
  readonly childWrites: Counter<'verb' | 'kind'>;
  readonly statusWrites: Counter;
  readonly clusters: Gauge<'state'>;
  readonly clusterCondition: Gauge<'namespace' | 'name' | 'type' | 'status' | 'reason'>;
  readonly clusterVoters: Gauge<'namespace' | 'name' | 'state'>;
  readonly members: Gauge<'role' | 'ready'>;
  readonly certificateExpiry: Gauge<'namespace' | 'name' | 'certificate'>;
  readonly backupVerified: Gauge<'namespace' | 'name'>;
  readonly logArchived: Gauge<'namespace' | 'name'>;
  readonly backupRuns: Counter<'namespace' | 'name' | 'outcome'>;
  readonly kubeRequests: Counter<'verb' | 'kind' | 'code'>;
  readonly kubeRequestSeconds: Histogram<'verb'>;
  readonly kubeThrottledSeconds: Counter;
  readonly cacheFailures: Counter<'kind'>;
  readonly cacheContactAgeSeconds: Gauge<'kind'>;
  readonly eventsDropped: Counter;
  readonly leaseFailures: Counter;
};

const reconcileBuckets = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];
const requestSeconds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

const childKinds = `StatefulSet Service EndpointSlice PodDisruptionBudget NetworkPolicy Deployment PodMonitor
  PrometheusRule GrafanaDashboard`;
/** The codes of the API server, and those of members that are unavailable. */
const errorCodes = `NotFound KindNotServed Conflict AlreadyExists Gone Invalid BadRequest TooManyRequests Unauthorized
  Forbidden ServerError Unreachable Timeout TooLate Aborted Error no_leader unreachable`;

export function createOperatorMetrics(): OperatorMetrics {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  const registers = [registry];
  const named = (name: string, help: string) => ({ name: `quorate_operator_${name}`, help, registers });
  const metrics: OperatorMetrics = {
    registry,
    leader: new Gauge(named('leader', '1 if this operator replica is the leader.')),
    reconcileSeconds: new Histogram({
      ...named('reconcile_duration_seconds', 'Duration of a RaftCluster reconciliation, in seconds.'),
      labelNames: ['result'],
      buckets: reconcileBuckets,
    }),
    reconcileErrors: new Counter({
      ...named(
        'reconcile_errors_total',
        'Failed reconciliations and rejected object writes, by error code. All are retried.',
      ),
      labelNames: ['error'],
    }),
    queueDepth: new Gauge(named('queue_depth', 'RaftClusters waiting in the work queue.')),
    queueRunning: new Gauge(named('queue_running', 'RaftClusters being reconciled.')),
    queueOldestSeconds: new Gauge(
      named('queue_oldest_seconds', 'Age of the oldest item in the work queue, in seconds.'),
    ),
    queueWaitSeconds: new Histogram({
      ...named('queue_wait_seconds', 'Time that a RaftCluster spent in the work queue, in seconds.'),
      buckets: reconcileBuckets,
    }),
    actions: new Counter({
      ...named('acts_total', 'Actions on members, pods and volumes, by kind and outcome.'),
      labelNames: ['kind', 'outcome'],
    }),
    childWrites: new Counter({
      ...named('child_writes_total', 'Writes of objects owned by a RaftCluster. Does not increase in a steady state.'),
      labelNames: ['verb', 'kind'],
    }),
    statusWrites: new Counter(named('status_writes_total', 'RaftCluster status updates.')),
    clusters: new Gauge({
      ...named('clusters', 'RaftClusters, by the status of their Ready condition.'),
      labelNames: ['state'],
    }),
    clusterCondition: new Gauge({
      ...named('cluster_condition', '1 for the current status and reason of each condition of each RaftCluster.'),
      labelNames: ['namespace', 'name', 'type', 'status', 'reason'],
    }),
    clusterVoters: new Gauge({
      ...named('cluster_voters', 'Voters of each RaftCluster. The state is desired or ready.'),
      labelNames: ['namespace', 'name', 'state'],
    }),
    members: new Gauge({
      ...named('members', 'Members of all RaftClusters, by role and readiness.'),
      labelNames: ['role', 'ready'],
    }),
    certificateExpiry: new Gauge({
      ...named(
        'certificate_expiry_timestamp_seconds',
        'Expiration time of an operator-issued certificate, as a Unix timestamp.',
      ),
      labelNames: ['namespace', 'name', 'certificate'],
    }),
    backupVerified: new Gauge({
      ...named('backup_proved_timestamp_seconds', 'Time of the latest verified backup, as a Unix timestamp.'),
      labelNames: ['namespace', 'name'],
    }),
    logArchived: new Gauge({
      ...named(
        'log_archived',
        '1 if the log is being archived, 0 if it is not although spec.backup.continuous is set.',
      ),
      labelNames: ['namespace', 'name'],
    }),
    backupRuns: new Counter({
      ...named('backup_runs_total', 'Finished backups, by outcome: verified (Proved), or failed after all retries.'),
      labelNames: ['namespace', 'name', 'outcome'],
    }),
    kubeRequests: new Counter({
      ...named('kube_requests_total', 'Requests to the Kubernetes API.'),
      labelNames: ['verb', 'kind', 'code'],
    }),
    kubeRequestSeconds: new Histogram({
      ...named('kube_request_duration_seconds', 'Duration of Kubernetes API requests, excluding watches, in seconds.'),
      labelNames: ['verb'],
      buckets: requestSeconds,
    }),
    kubeThrottledSeconds: new Counter(
      named(
        'kube_throttled_seconds_total',
        'Time that Kubernetes API requests were delayed by throttling, in seconds.',
      ),
    ),
    cacheFailures: new Counter({
      ...named('cache_failures_total', 'List and watch requests that failed and were restarted.'),
      labelNames: ['kind'],
    }),
    cacheContactAgeSeconds: new Gauge({
      ...named('cache_contact_age_seconds', 'Seconds since the last message from the API server for this kind.'),
      labelNames: ['kind'],
    }),
    eventsDropped: new Counter(named('events_dropped_total', 'Kubernetes events that were dropped.')),
    leaseFailures: new Counter(
      named('lease_failures_total', 'Failed attempts to acquire or renew the leader election Lease.'),
    ),
  };
  startAtZero(metrics);
  return metrics;
}

/** Creates the series of rare events, because `increase()` misses the event with which a series first appears. */
function startAtZero({ actions, childWrites, reconcileErrors }: OperatorMetrics): void {
  for (const kind of actionKinds) {
    for (const outcome of ['Done', 'Superseded', 'Refused', 'Failed']) actions.inc({ kind, outcome }, 0);
  }
  for (const kind of childKinds.split(/\s+/)) {
    for (const verb of ['Create', 'Change', 'PutBack', 'Delete']) childWrites.inc({ verb, kind }, 0);
  }
  childWrites.inc({ verb: 'Issue', kind: 'Secret' }, 0);
  childWrites.inc({ verb: 'Label', kind: 'Pod' }, 0);
  for (const error of errorCodes.split(/\s+/)) reconcileErrors.inc({ error }, 0);
}
