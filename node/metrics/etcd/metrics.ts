/** Declares the metrics that a member serves under etcd's names, with etcd's types, labels and buckets. */
import { exponentialBuckets, type Registry } from 'prom-client';
import { type MetricFactory, metricFactory } from '../metrics.ts';

const DISK_BUCKETS = exponentialBuckets(0.001, 2, 14);
const ROUND_TRIP_BUCKETS = exponentialBuckets(0.0001, 2, 16);
const CALL_BUCKETS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

const METHOD_LABELS = ['grpc_type', 'grpc_service', 'grpc_method'] as const;

export type EtcdSeries = Readonly<ReturnType<typeof declareEtcdMetrics>>;

export function declareEtcdMetrics(registry: Registry) {
  const factory = metricFactory(registry, '');
  return { ...serverMetrics(factory), ...networkMetrics(factory) };
}

function serverMetrics({ gauge, counter, counts, seconds }: MetricFactory) {
  return {
    serverVersion: gauge(
      'etcd_server_version',
      'Always 1. The label gives the version of the etcd API that this member serves. See quorate_info for the version of Quorate.',
      ['server_version'],
    ),
    clusterVersion: gauge('etcd_cluster_version', 'Always 1. The label gives the minor version of the etcd API.', [
      'cluster_version',
    ]),
    serverId: gauge('etcd_server_id', 'Always 1. The label gives the ID of this member in hexadecimal.', ['server_id']),
    hasLeader: gauge('etcd_server_has_leader', '1 if this member has a leader.'),
    isLeader: gauge('etcd_server_is_leader', '1 if this member is the leader.'),
    isLearner: gauge('etcd_server_is_learner', '1 if this member is a learner.'),
    leaderChanges: counter(
      'etcd_server_leader_changes_seen_total',
      'Number of leader changes seen by this member, including reelections of the same leader.',
    ),
    commitIndex: gauge(
      'etcd_server_proposals_committed_total',
      'Highest log index that this member knows to be committed.',
    ),
    appliedIndex: gauge('etcd_server_proposals_applied_total', 'Highest log index applied by this member.'),
    proposalsPending: gauge(
      'etcd_server_proposals_pending',
      'Number of writes on this member that are waiting to be committed or applied.',
    ),
    proposalsFailed: counter(
      'etcd_server_proposals_failed_total',
      'Number of pending writes on this member that timed out, were canceled, or were rejected by the leader.',
    ),
    slowApplies: counter(
      'etcd_server_slow_apply_total',
      'Number of batches of entries that reached the threshold of the slow_apply log event.',
    ),
    learnerPromotions: counter(
      'etcd_server_learner_promote_successes',
      'Number of learner promotions that this member applied as the leader.',
    ),
    clientRequests: counts(
      'etcd_server_client_requests_total',
      'Number of etcd API calls, by the API version of the client.',
      ['type', 'client_api_version'],
    ),

    puts: counts('etcd_mvcc_put_total', 'Number of puts applied by this member, including those in transactions.'),
    deletes: counts(
      'etcd_mvcc_delete_total',
      'Number of delete requests applied by this member, including those in transactions.',
    ),
    txns: counts(
      'etcd_mvcc_txn_total',
      'Number of transactions applied by this member. Read-only transactions are not counted.',
    ),
    ranges: counts(
      'etcd_mvcc_range_total',
      'Number of Range and RangeStream calls served by this member. Reads in transactions are not counted.',
    ),
    quotaBytes: gauge(
      'etcd_server_quota_backend_bytes',
      'Database size at which the NOSPACE alarm is raised. Absent if there is no quota.',
    ),
    sizeBytes: gauge(
      'etcd_mvcc_db_total_size_in_bytes',
      'Database size that counts toward the quota, or the size on disk if there is no quota. Equal to dbSize in Maintenance.Status. Absent while a starting member counts it.',
    ),
    sizeInUseBytes: gauge(
      'etcd_mvcc_db_total_size_in_use_in_bytes',
      'Equal to the database size, because RocksDB reclaims unused space without defragmentation.',
    ),
    revision: gauge('etcd_debugging_mvcc_current_revision', 'Current revision of the store.'),
    compactedRevision: gauge(
      'etcd_debugging_mvcc_compact_revision',
      'Revision up to which history has been compacted.',
    ),
    keys: gauge('etcd_debugging_mvcc_keys_total', 'Number of keys in the store, excluding deleted keys.'),
    watchers: gauge('etcd_debugging_mvcc_watcher_total', 'Number of open watches on this member.'),
    slowWatchers: gauge(
      'etcd_debugging_mvcc_slow_watcher_total',
      'Number of watches that are served from history, or have had unsent events for a second.',
    ),
    walFsyncSeconds: seconds(
      'etcd_disk_wal_fsync_duration_seconds',
      'Latency of appending and fsyncing one batch to the Raft log.',
      [],
      DISK_BUCKETS,
    ),
    backendCommitSeconds: seconds(
      'etcd_disk_backend_commit_duration_seconds',
      'Latency of writing one batch of applied changes to RocksDB. The write needs no fsync, so it is slow only when RocksDB stalls.',
      [],
      DISK_BUCKETS,
    ),
  };
}

function networkMetrics({ gauge, counter, counts, seconds }: MetricFactory) {
  return {
    knownPeers: gauge('etcd_network_known_peers', '1 for each member of the cluster.', ['Local', 'Remote']),
    activePeers: gauge('etcd_network_active_peers', '1 if this member is connected to the peer.', ['Local', 'Remote']),
    peerSentBytes: counter('etcd_network_peer_sent_bytes_total', 'Bytes sent to the peer.', ['To']),
    peerReceivedBytes: counter('etcd_network_peer_received_bytes_total', 'Bytes received from the peer.', ['From']),
    peerSentFailures: counter(
      'etcd_network_peer_sent_failures_total',
      'Number of messages dropped because the peer was disconnected or the send queue was full.',
      ['To'],
    ),
    peerRoundTripSeconds: seconds(
      'etcd_network_peer_round_trip_time_seconds',
      'Smoothed round-trip time to the peer, sampled on each scrape.',
      ['To'],
      ROUND_TRIP_BUCKETS,
    ),

    clientReceivedBytes: counts('etcd_network_client_grpc_received_bytes_total', 'Bytes of etcd API request messages.'),
    clientSentBytes: counts('etcd_network_client_grpc_sent_bytes_total', 'Bytes of etcd API response messages.'),
    callsStarted: counts('grpc_server_started_total', 'Number of started etcd API calls.', METHOD_LABELS),
    callsHandled: counts('grpc_server_handled_total', 'Number of completed etcd API calls.', [
      ...METHOD_LABELS,
      'grpc_code',
    ]),
    callSeconds: seconds(
      'grpc_server_handling_seconds',
      'Duration of etcd API calls. As in etcd, it is served only at the extensive level.',
      METHOD_LABELS,
      CALL_BUCKETS,
    ),
  };
}
