/** Alerts based on the members' own metrics, for clusters inside and outside Kubernetes. */

import { CLUSTER_LABELS, MEMBER_LABELS } from '../labels.ts';
import { FAST_CALLS, SERVER_ERRORS } from './grpc.ts';
import { processSeries, quantile, series } from './series.ts';
import type { Alert } from './types.ts';

function shareOf(what: 'keys' | 'bytes', labels: string): string {
  return `${series(`quorate_prefix_${what}`, labels)} / ${series(`quorate_prefix_${what}_limit`, labels)}`;
}

/** Excludes probes, for which 503 is a valid response. */
const clients = 'route!~"/livez|/readyz|/metrics"';

export const memberAlerts: readonly Alert[] = [
  /**
   * The second condition keeps the alert firing when no member is left to report. It does not count targets against a
   * majority, because targets include read replicas and members that are being added or were removed. A hibernated
   * cluster has no targets.
   */
  {
    name: 'QuorateNoLeader',
    runbook: 'availability',
    severity: 'critical',
    for: '1m',
    expr: (labels) => `max by (${CLUSTER_LABELS}) (${series('quorate_leader_known', labels)}) == 0
      or max by (${CLUSTER_LABELS}) (${processSeries('up', labels)}) == 0`,
    summary: '{{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} has no leader',
    description:
      'No member reports a leader. Unless only Prometheus is cut off, writes and linearizable reads time out: either ' +
      'a quorum of voters is not running, or the voters cannot reach each other.',
  },
  /**
   * The cluster would lose quorum if one more voter failed. Excludes clusters of one or two voters, for which this is
   * always true, and clusters that have already lost quorum.
   */
  {
    name: 'QuorateQuorumAtRisk',
    runbook: 'availability',
    severity: 'warning',
    for: '5m',
    expr: (labels) =>
      `max by (${CLUSTER_LABELS}) (${series('quorate_quorum_critical', labels)}) == 1
      and on (${CLUSTER_LABELS}) max by (${CLUSTER_LABELS}) (${series('quorate_cluster_members', labels, 'role="Voter"')}) >= 3
      unless max by (${CLUSTER_LABELS}) (${series('quorate_leader_known', labels)}) == 0`,
    summary: '{{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} will lose quorum if one more voter fails',
    description:
      'Writes stop if one more voter fails. In a cluster of three voters, this means that one is down. A normal ' +
      'restart finishes before this alert fires.',
  },
  {
    name: 'QuorateMemberDown',
    runbook: 'availability',
    severity: 'warning',
    for: '5m',
    expr: (labels) => `${processSeries('up', labels)} == 0`,
    summary: '{{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} is down',
    description:
      'Prometheus cannot scrape this member: it is not running, cannot start, or its node is unreachable. The ' +
      'cluster stays available while the other members have quorum.',
  },
  {
    name: 'QuorateCorrupt',
    runbook: 'data-integrity',
    severity: 'critical',
    for: '0m',
    expr: (labels) => `max by (${CLUSTER_LABELS}) (${series('quorate_corrupt_members', labels)}) > 0`,
    summary:
      'The data of the members of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} differs: writes are ' +
      'rejected',
    description:
      'The members have different hashes for the same revision (CORRUPT alarm). Changes to keys and leases are ' +
      'rejected to contain the corruption. Reads still succeed, but reads from the member named in the alarm ' +
      'cannot be trusted.',
  },
  {
    name: 'QuorateMemberDamaged',
    runbook: 'data-integrity',
    severity: 'critical',
    for: '1m',
    expr: (labels) => `max by (${MEMBER_LABELS}) (${series('quorate_parked', labels, 'reason="Damaged"')}) == 1`,
    summary:
      '{{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} has detected data corruption',
    description:
      'Data read from disk does not match what was written, and the member has stopped participating. The ' +
      'operator replaces it if the other members have quorum. The volume or the memory of the node may be ' +
      'faulty, which can affect other members on it.',
  },
  {
    name: 'QuorateMemberParked',
    runbook: 'data-integrity',
    severity: 'warning',
    for: '10m',
    expr: (labels) =>
      `max by (${MEMBER_LABELS}, reason) (${series('quorate_parked', labels, 'reason!="Damaged"')}) == 1`,
    summary:
      '{{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} is parked: {{ $labels.reason }}',
    description: 'The member is running but has stopped participating in the cluster. The reason label shows why.',
  },
  /** A volume is nearly full, so writes that would grow the store are rejected. */
  {
    name: 'QuorateNoSpace',
    runbook: 'disk-space',
    severity: 'critical',
    for: '1m',
    expr: (labels) => `max by (${MEMBER_LABELS}) (${series('quorate_no_space', labels)}) == 1`,
    summary:
      '{{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} is out of disk space: ' +
      'writes are rejected',
    description:
      'Free space on the volume is below the configured minimum. Writes that grow the store fail with HTTP 507 ' +
      'on every member. Deletes, compaction and membership changes still work.',
  },
  {
    name: 'QuorateVolumeFillingUp',
    runbook: 'disk-space',
    severity: 'warning',
    for: '15m',
    expr: (labels) =>
      `min by (${MEMBER_LABELS}) (${series('quorate_disk_free_bytes', labels)} / ${series('quorate_disk_size_bytes', labels)}) < 0.2`,
    summary:
      'The volume of {{ $labels.pod }} in {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} has only {{ ' +
      '$value | humanizePercentage }} free space',
    description:
      'Writes are rejected when free space falls below the configured minimum (QuorateNoSpace). Expand the volumes ' +
      'before then.',
  },
  {
    name: 'QuorateRequestsFailing',
    runbook: 'requests',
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
  },
  {
    name: 'QuorateWritesRefused',
    runbook: 'requests',
    severity: 'warning',
    for: '10m',
    expr: (labels) =>
      `sum by (${CLUSTER_LABELS}, reason) (rate(${series('quorate_proposals_refused_total', labels, 'reason!="Stopping"')}[5m])) > 1`,
    summary: '{{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} is rejecting writes: {{ $labels.reason }}',
    description: 'More than one write per second is rejected before it is proposed.',
  },
  {
    name: 'QuorateLimitNear',
    runbook: 'requests',
    severity: 'warning',
    for: '10m',
    expr: (labels) =>
      `max by (${CLUSTER_LABELS}, prefix) (${shareOf('keys', labels)} > 0.9 or ${shareOf('bytes', labels)} > 0.9)`,
    summary:
      'Prefix {{ $labels.prefix }} in {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} uses {{ $value | ' +
      'humanizePercentage }} of its quota',
    description:
      'When the quota is reached, writes that add data under this prefix are rejected. Other prefixes are not affected.',
  },
  {
    name: 'QuorateCommitSlow',
    runbook: 'latency',
    severity: 'warning',
    for: '10m',
    expr: (labels) => `${quantile(0.99, 'quorate_quorum_seconds', labels, CLUSTER_LABELS)} > 0.25`,
    summary:
      'Writes in {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} take {{ $value | humanizeDuration }} to reach a quorum (p99)',
    description:
      'Commit latency runs from the append on the leader until a quorum has the entry on disk. The usual cause ' +
      'is the slowest disk in the fastest quorum, or the network between the members.',
  },
  {
    name: 'QuorateLogSyncSlow',
    runbook: 'latency',
    severity: 'warning',
    for: '10m',
    expr: (labels) => `${quantile(0.99, 'quorate_log_append_seconds', labels, MEMBER_LABELS)} > 0.1`,
    summary:
      'The disk of {{ $labels.pod }} in {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} takes {{ ' +
      '$value | humanizeDuration }} to sync the log (p99)',
    description:
      'Every write waits for a log sync on a quorum of members. A leader whose syncs exceed the election timeout ' +
      'loses leadership.',
  },
  {
    name: 'QuorateLeaderChurn',
    runbook: 'latency',
    severity: 'warning',
    for: '0m',
    expr: (labels) =>
      `max by (${CLUSTER_LABELS}) (increase(${series('quorate_leader_changes_total', labels)}[15m])) > 4`,
    summary:
      '{{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} had {{ $value | humanize }} leader changes in ' +
      '15 minutes',
    description: 'Each leader change briefly pauses writes. A rolling update or a drain normally causes one or two.',
  },
  {
    name: 'QuorateFollowerLagging',
    runbook: 'latency',
    severity: 'warning',
    for: '10m',
    expr: (labels) => `max by (${CLUSTER_LABELS}, peer) (${series('quorate_peer_entries_behind', labels)}) > 5000`,
    summary:
      'Member {{ $labels.peer }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} is {{ $value | humanize }} entries behind',
    description:
      'The member cannot contribute to a quorum until it catches up, so the cluster tolerates fewer failures. ' +
      'Reads on this member are delayed.',
  },
  {
    name: 'QuorateStandbyBehind',
    runbook: 'backups',
    severity: 'warning',
    for: '5m',
    expr: (labels) => `max by (${CLUSTER_LABELS}) (${series('quorate_follow_behind_seconds', labels)}) > 60`,
    summary:
      'Standby {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} is {{ $value | humanizeDuration }} ' +
      'behind its source cluster',
    description: 'If the source cluster were lost now, the writes that have not been replicated would be lost.',
  },
  {
    name: 'QuorateApplyLagging',
    runbook: 'latency',
    severity: 'warning',
    for: '10m',
    expr: (labels) =>
      `max by (${MEMBER_LABELS}) (${series('quorate_commit_index', labels)} - ${series('quorate_applied_index', labels)}) > 5000`,
    summary:
      '{{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} has {{ $value | humanize ' +
      '}} committed entries left to apply',
    description:
      'The member applies committed entries more slowly than they arrive, which delays responses to its clients.',
  },
  {
    name: 'QuoratePeerUnreachable',
    runbook: 'availability',
    severity: 'warning',
    for: '5m',
    expr: (labels) => `min by (${MEMBER_LABELS}, peer) (${series('quorate_peer_connected', labels)}) == 0`,
    summary:
      '{{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} has no connection to member {{ $labels.peer }}',
    description:
      'If Prometheus can scrape that member, check the network between the two members and their peer certificates.',
  },
  {
    name: 'QuorateSnapshotLoop',
    runbook: 'latency',
    severity: 'warning',
    for: '0m',
    expr: (labels) =>
      `sum by (${CLUSTER_LABELS}) (increase(${series('quorate_snapshots_sent_total', labels, 'outcome="Installed"')}[30m])) > 6`,
    summary:
      '{{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} has sent {{ $value | humanize }} snapshots in 30 minutes',
    description:
      'A member repeatedly installs a snapshot and then falls behind the retained log again. Each snapshot ' +
      'transfers the whole store.',
  },
  {
    name: 'QuorateSnapshotsFailing',
    runbook: 'latency',
    severity: 'warning',
    for: '5m',
    expr: (labels) =>
      `sum by (${CLUSTER_LABELS}) (increase(${series('quorate_snapshots_sent_total', labels, 'outcome="Failed"')}[15m])) > 3`,
    summary: 'Snapshot transfers in {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} are failing',
    description: 'A member that has fallen behind the retained log cannot catch up without a snapshot.',
  },
  {
    name: 'QuorateSlowWatchers',
    runbook: 'requests',
    severity: 'info',
    for: '30m',
    expr: (labels) => `max by (${MEMBER_LABELS}) (${series('quorate_slow_watchers', labels)}) > 0`,
    summary:
      '{{ $value | humanize }} watches on {{ $labels.pod }} of {{ $labels.namespace }}/{{ ' +
      '$labels.quorate_dev_cluster }} are falling behind',
    description: 'These watchers receive events late. A watch is canceled when its next revision is compacted.',
  },
  {
    name: 'QuorateGrpcRequestsFailing',
    runbook: 'requests',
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
  },
  {
    name: 'QuorateGrpcRequestsSlow',
    runbook: 'latency',
    severity: 'warning',
    for: '10m',
    expr: (labels) => `${quantile(0.99, 'quorate_grpc_request_seconds', labels, MEMBER_LABELS, FAST_CALLS)} > 0.5`,
    summary:
      'etcd API calls to {{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} take {{ ' +
      '$value | humanizeDuration }} (p99)',
    description: 'The slow_request lines in the log of the member name the clients and keys.',
  },
  /** Requests fail or wait because clients hold the whole memory budget. */
  {
    name: 'QuorateMemoryBudgetSpent',
    runbook: 'requests',
    severity: 'warning',
    for: '10m',
    expr: (
      labels,
    ) => `sum by (${MEMBER_LABELS}) (rate(${series('quorate_memory_budget_refusals_total', labels)}[5m])) > 0
      or sum by (${MEMBER_LABELS}) (${series('quorate_queued_requests', labels, 'queue="memory"')}) > 0`,
    summary:
      'Clients have spent the memory budget of {{ $labels.pod }} of {{ $labels.namespace }}/{{ ' +
      '$labels.quorate_dev_cluster }}',
    description: 'Requests of the largest consumers wait or fail. Run quorate top to find these clients.',
  },
  {
    name: 'QuorateEventLoopLagging',
    runbook: 'latency',
    severity: 'warning',
    for: '10m',
    expr: (labels) =>
      `max by (${MEMBER_LABELS}) (avg_over_time(${series('quorate_event_loop_delay_max_seconds', labels)}[5m])) > 0.2`,
    summary:
      'The event loop of {{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} stalls for {{ ' +
      '$value | humanizeDuration }}',
    description: 'Each stall delays all requests and heartbeats. Check for CPU throttling, and run quorate top.',
  },
  {
    name: 'QuorateConnectionsNearLimit',
    runbook: 'requests',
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
      'At the limit, new clients cannot open watches or keep-alive streams. A client may be leaking connections.',
  },
  /** The member with the least memory has the lowest limit. */
  {
    name: 'QuorateLeasesNearLimit',
    runbook: 'requests',
    severity: 'warning',
    for: '5m',
    expr: (labels) =>
      `max by (${CLUSTER_LABELS}) (${series('quorate_limit_usage', labels, 'limit="leases"')} / ${series('quorate_limit_capacity', labels, 'limit="leases"')}) > 0.8`,
    summary:
      '{{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} uses {{ $value | humanizePercentage }} of its leases',
    description: 'At the limit, new expiring keys are rejected. Locks and registrations have a small reserve.',
  },
  {
    name: 'QuorateRocksDbBacklog',
    runbook: 'latency',
    severity: 'warning',
    for: '10m',
    expr: (labels) =>
      `max by (${MEMBER_LABELS}) (avg_over_time(${series('quorate_rocksdb_write_stall', labels)}[5m])) > 0.25`,
    summary:
      'RocksDB on {{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} stalls writes {{ ' +
      '$value | humanizePercentage }} of the time',
    description:
      'Flushes or compactions have fallen behind, so the member applies entries slowly. Check the throughput of the' +
      ' volume.',
  },
  {
    name: 'QuorateClockSkew',
    runbook: 'certificates',
    severity: 'warning',
    for: '10m',
    expr: (labels) => `max by (${CLUSTER_LABELS}) (abs(${series('quorate_peer_clock_skew_seconds', labels)})) > 1`,
    summary:
      'Clocks in {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} differ by {{ $value | humanizeDuration ' +
      '}}',
    description: 'Skew affects token expiry and point-in-time recovery. Check time synchronization on the nodes.',
  },
  {
    name: 'QuorateCertificateExpiring',
    runbook: 'certificates',
    severity: 'warning',
    for: '1h',
    expr: (labels) =>
      `min by (${MEMBER_LABELS}, use) (${series('quorate_certificate_not_after_seconds', labels)}) - time() < 7 * 86400`,
    summary:
      'The {{ $labels.use }} certificate of {{ $labels.pod }} in {{ $labels.namespace }}/{{ ' +
      '$labels.quorate_dev_cluster }} expires in {{ $value | humanizeDuration }}',
    description:
      'The certificate should already have been renewed. After it expires, connections with this member are rejected.',
  },
  {
    name: 'QuorateCertificateExpired',
    runbook: 'certificates',
    severity: 'critical',
    for: '0m',
    expr: (labels) =>
      `min by (${MEMBER_LABELS}, use) (${series('quorate_certificate_not_after_seconds', labels)}) - time() < 0`,
    summary:
      'The {{ $labels.use }} certificate of {{ $labels.pod }} in {{ $labels.namespace }}/{{ ' +
      '$labels.quorate_dev_cluster }} has expired',
    description:
      'New connections that use this certificate are rejected. Existing connections work until they close; after ' +
      'that, peers or clients cannot reach the member.',
  },
];
