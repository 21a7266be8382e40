/**
 * Declares all of a member's Prometheus metrics. The Raft loop updates them through `metricsObserver`, and the API
 * through `observeRequest`. On each scrape, `collect` adds the member's current state.
 */
import { Counter, collectDefaultMetrics, Gauge, Registry } from 'prom-client';
import { EVENT_LOOP_SAMPLE_MS, monitorLongestDelay } from './event-loop.ts';
import { FastCounter } from './fast-counter.ts';
import { FastHistogram } from './fast-histogram.ts';
import type { EtcdMetrics } from './types.ts';

export type Metrics = Readonly<ReturnType<typeof declareMetrics>> & {
  readonly registry: Registry;
  /** The metrics under etcd's names, or null if they are off. */
  readonly etcd: EtcdMetrics | null;
};

/** @param withProcess whether to include process metrics (CPU, memory, event loop delay, garbage collection) */
export function createMetrics(withProcess = true, etcd: EtcdMetrics | null = null): Metrics {
  const registry = new Registry();
  // Process metrics keep their standard names, which existing dashboards expect.
  if (withProcess) collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: EVENT_LOOP_SAMPLE_MS });
  const longestDelaySeconds = withProcess ? monitorLongestDelay() : () => 0;
  const eventLoopDelay: Gauge = new Gauge({
    name: 'quorate_event_loop_delay_max_seconds',
    help: 'Longest time that the event loop was blocked in the last 30 to 60 seconds.',
    registers: [registry],
    collect: () => eventLoopDelay.set(longestDelaySeconds()),
  });
  return { registry, etcd, ...declareMetrics(metricFactory(registry, 'quorate_')) };
}

export type MetricFactory = ReturnType<typeof metricFactory>;

/** Functions that declare a metric in `registry`, with `prefix` before its name. */
export function metricFactory(registry: Registry, prefix: string) {
  const registers = [registry];
  return {
    gauge: <L extends string = string>(name: string, help: string, labelNames: L[] = []): Gauge<L> =>
      new Gauge({ name: prefix + name, help, labelNames, registers }),
    counter: <L extends string = string>(name: string, help: string, labelNames: L[] = []): Counter<L> =>
      new Counter({ name: prefix + name, help, labelNames, registers }),
    counts: <L extends string = never>(name: string, help: string, labelNames: readonly L[] = []) =>
      new FastCounter<L>(registry, prefix + name, help, labelNames),
    seconds: <L extends string = never>(name: string, help: string, labels: readonly L[] = [], buckets?: number[]) =>
      new FastHistogram<L>(registry, prefix + name, help, labels, buckets),
  };
}

function declareMetrics(factory: MetricFactory) {
  return { ...raftMetrics(factory), ...storeMetrics(factory), ...clientMetrics(factory) };
}

function raftMetrics({ gauge, counter, seconds }: MetricFactory) {
  return {
    info: gauge('info', 'Always 1. The labels give the version and the data format of this build.', [
      'version',
      'format',
    ]),
    state: gauge('member_state', '1 for the current state of this member, 0 for the other states.', ['state']),
    parked: gauge('parked', '1 for the reason why this member is parked, 0 for the other reasons.', ['reason']),
    ready: gauge('ready', '1 if /readyz returns 200.'),
    memberId: gauge('member_id', 'ID of this member, as used in the peer label. 0 until the member has an ID.'),
    role: gauge('role', '1 for the current Raft role of this member, 0 for the other roles.', ['role']),
    term: gauge('term', 'Current Raft term of this member.'),
    leaderKnown: gauge('leader_known', '1 if this member has a leader.'),
    leaderId: gauge('leader_id', 'ID of the current leader according to this member. 0 if there is none.'),
    quorumCritical: gauge('quorum_critical', '1 if the cluster would lose quorum without this member.'),
    configIndex: gauge('config_index', 'Log index of the applied membership configuration.'),
    firstIndex: gauge('first_index', 'Lowest index in the Raft log of this member.'),
    lastIndex: gauge('last_index', 'Highest index in the Raft log of this member.'),
    commitIndex: gauge('commit_index', 'Highest log index that this member knows to be committed.'),
    appliedIndex: gauge('applied_index', 'Highest log index applied to the store of this member.'),
    members: gauge('cluster_members', 'Number of cluster members in the applied configuration.', ['role']),
    leaderChanges: counter('leader_changes_total', 'Number of leader changes seen by this member.'),
    electionsStarted: counter(
      'elections_started_total',
      'Number of elections started by this member, including pre-votes. The reason is Timeout, LeaderLost (the ' +
        'connection to the leader broke), Start (no leader was found after startup), Transfer, or Single (this ' +
        'member is the only voter).',
      ['reason'],
    ),
    electionsWon: counter('elections_won_total', 'Number of elections won by this member.'),
    electionsLost: counter(
      'elections_lost_total',
      'Number of elections that this member started and did not win. The reason is Rejected, OtherLeader, ' +
        'HigherTerm, TimedOut, or Yielded (to a simultaneous candidate).',
      ['reason'],
    ),
    leaderHandovers: counter(
      'leader_handovers_total',
      'Number of leadership transfers that this member started on its own. The reason is SlowDisk, ProcessPauses, Distance, BrokenLink or Corrupt.',
      ['reason'],
    ),
    stepDowns: counter(
      'step_downs_total',
      'Number of times this member stepped down as leader. The reason is HigherTerm, NoQuorum, DiskStalled, ' +
        'StateStalled, Removed or Transferred.',
      ['reason'],
    ),

    proposalsPending: gauge(
      'proposals_pending',
      'Number of writes on this member that are waiting to be committed or applied.',
    ),
    proposalsCommitted: counter(
      'proposals_committed_total',
      'Number of writes received by this member that were committed. Excludes maintenance, such as compaction.',
    ),
    proposalsRefused: counter('proposals_refused_total', 'Number of writes rejected by this member.', ['reason']),
    logAppendSeconds: seconds('log_append_seconds', 'Latency of appending and fsyncing one batch to the Raft log.'),
    logAppendedEntries: counter('log_appended_entries_total', 'Number of entries persisted to the Raft log.'),
    logAppendedBytes: counter('log_appended_bytes_total', 'Bytes of entries persisted to the Raft log.'),
    replicateSeconds: seconds(
      'replicate_seconds',
      'Latency from sending entries to a peer until the peer acknowledges them.',
    ),
    quorumSeconds: seconds(
      'quorum_seconds',
      'Commit latency on the leader, from appending entries until a quorum has persisted them.',
    ),
    applySeconds: seconds('apply_seconds', 'Latency of applying one batch of committed entries.'),
    writeOutSeconds: seconds('write_out_seconds', 'Latency of writing one batch of applied changes to RocksDB.'),
    appliedEntries: counter('applied_entries_total', 'Number of entries applied to the store.'),

    peerConnected: gauge('peer_connected', '1 if this member is connected to the peer.', ['peer']),
    peerInfo: gauge('peer_info', 'Always 1. The labels give the ID and the name of each peer.', ['peer', 'name']),
    peerEntriesBehind: gauge(
      'peer_entries_behind',
      'Number of log entries by which the peer lags behind the leader. Reported only by the leader.',
      ['peer'],
    ),
    peerRoundTripSeconds: gauge('peer_round_trip_seconds', 'Smoothed round-trip time to the peer.', ['peer']),
    peerClockSkewSeconds: gauge(
      'peer_clock_skew_seconds',
      'How far the clock of the peer is ahead of the clock of this member. Negative if it is behind.',
      ['peer'],
    ),
    peerSentBytes: counter('peer_sent_bytes_total', 'Bytes sent to the peer, including snapshots.', ['peer']),
    peerReceivedBytes: counter('peer_received_bytes_total', 'Bytes received from the peer, including snapshots.', [
      'peer',
    ]),
    peerSentMessages: counter('peer_sent_messages_total', 'Number of messages sent to the peer.', ['peer']),
    peerReceivedMessages: counter('peer_received_messages_total', 'Number of messages received from the peer.', [
      'peer',
    ]),
    peerDroppedMessages: counter(
      'peer_dropped_messages_total',
      'Number of messages dropped because the peer was disconnected or the send queue was full.',
      ['peer'],
    ),

    snapshotsSent: counter('snapshots_sent_total', 'Number of snapshots sent to other members.', ['outcome']),
    snapshotsReceived: counter('snapshots_received_total', 'Number of snapshots received from other members.', [
      'outcome',
    ]),
    snapshotSentBytes: counter('snapshot_sent_bytes_total', 'Bytes of snapshots sent to other members.'),
    snapshotReceivedBytes: counter('snapshot_received_bytes_total', 'Bytes of snapshots received from other members.'),
    snapshotSendSeconds: seconds('snapshot_send_seconds', 'Time to send one snapshot.'),
    snapshotReceiveSeconds: seconds('snapshot_receive_seconds', 'Time to receive and install one snapshot.'),
  };
}

function storeMetrics({ gauge, counter }: MetricFactory) {
  return {
    storeSizeBytes: gauge('store_size_bytes', 'Approximate size of the store, on disk and in memory.'),
    pendingCompactionBytes: gauge(
      'rocksdb_pending_compaction_bytes',
      'Estimated bytes that RocksDB has yet to compact.',
    ),
    levelZeroFiles: gauge('rocksdb_level0_files', 'Number of RocksDB files at level 0. Each one slows down reads.'),
    unflushedMemtables: gauge('rocksdb_unflushed_memtables', 'Number of full memtables that RocksDB has yet to flush.'),
    writeStall: gauge('rocksdb_write_stall', '1 while RocksDB delays or blocks writes because of its backlog.'),
    backgroundErrors: gauge(
      'rocksdb_background_errors',
      'Number of failed flushes and compactions since RocksDB was opened.',
    ),
    logSizeBytes: gauge('log_size_bytes', 'Size of the Raft log.'),
    logArchiveSizeBytes: gauge(
      'log_archive_size_bytes',
      'Size of the truncated log segments retained for readers of /v1/log.',
    ),
    scrubLastSuccessSeconds: gauge(
      'scrub_last_success_timestamp_seconds',
      "Unix time at which a scrub last verified this member's checksums (blocks) or compared its keys with the other members (hashes). 0 before the first scrub.",
      ['check'],
    ),
    scrubAgeSeconds: gauge(
      'scrub_age_seconds',
      'Time since each check of a scrub last finished, or since the schedule started. It normally stays near or below --scrub-interval.',
      ['check'],
    ),
    corruptMembers: gauge(
      'corrupt_members',
      'Number of active CORRUPT alarms applied by this member. The cluster rejects writes while any is active.',
    ),
    noSpace: gauge('no_space', '1 while writes that grow the store are rejected because the disk is almost full.'),
    quotaAlarm: gauge('backend_quota_alarm', "1 while the backend quota's NOSPACE alarm is active."),
    readOnly: gauge('read_only', '1 while the cluster rejects writes because it is a standby or has been fenced.'),
    diskFreeBytes: gauge('disk_free_bytes', 'Free space on the file system of the data directory.'),
    diskSizeBytes: gauge('disk_size_bytes', 'Size of the file system of the data directory.'),
    revision: gauge('revision', 'Current revision of the store.'),
    compactedRevision: gauge('compacted_revision', 'Revision up to which history has been compacted.'),
    followBehindSeconds: gauge(
      'follow_behind_seconds',
      'Replication lag of this standby cluster behind its source, as known to the leader. 0 if the cluster is ' +
        'not a standby.',
    ),
    keys: gauge('keys', 'Number of keys in the store, excluding old revisions.'),
    cacheKeys: gauge('cache_keys', 'Number of keys in the range cache. The store fits if this equals quorate_keys.'),
    cacheSizeBytes: gauge(
      'cache_size_bytes',
      'Memory that the range cache uses, including data that reads still hold.',
    ),
    cacheCapacityBytes: gauge(
      'cache_capacity_bytes',
      'Memory that the range cache may use. It follows the memory limit, and drops under memory pressure.',
    ),
    prefixKeys: gauge(
      'prefix_keys',
      'Number of keys under a prefix that has a quota. Absent until the keys have been counted.',
      ['prefix'],
    ),
    prefixBytes: gauge(
      'prefix_bytes',
      'Bytes of keys and values under a prefix that has a quota. Absent until the keys have been counted.',
      ['prefix'],
    ),
    prefixKeysLimit: gauge('prefix_keys_limit', 'Quota for the number of keys under the prefix.', ['prefix']),
    prefixBytesLimit: gauge('prefix_bytes_limit', 'Quota for the bytes of keys and values under the prefix.', [
      'prefix',
    ]),
    prefixPutsLimit: gauge('prefix_puts_per_second_limit', 'Quota for puts per second under the prefix.', ['prefix']),
    prefixPuts: counter('prefix_puts_total', 'Number of keys put under the prefix, through any member.', ['prefix']),
    prefixRefused: counter(
      'prefix_writes_refused_total',
      'Number of writes that this member rejected because of the quota of the prefix.',
      ['prefix'],
    ),
    leases: gauge('leases', 'Number of active leases.'),
    watchers: gauge('watchers', 'Number of open watches on this member.'),
    slowWatchers: gauge(
      'slow_watchers',
      'Number of watches that are served from history, or have had unsent events for a second.',
    ),
  };
}

function clientMetrics({ gauge, counter, counts, seconds }: MetricFactory) {
  return {
    certificateNotAfterSeconds: gauge(
      'certificate_not_after_seconds',
      'Expiry of the certificate in use, as a Unix timestamp.',
      ['use'],
    ),

    limitUsage: gauge('limit_usage', 'Usage of a resource limit. Reserves let it exceed the capacity.', ['limit']),
    limitCapacity: gauge('limit_capacity', 'Capacity of a resource limit, in bytes or as a count.', ['limit']),
    limitRefusals: counter('limit_refusals_total', 'Number of refusals at a resource limit.', ['limit']),
    memoryLimitBytes: gauge(
      'memory_limit_bytes',
      'Memory limit of this member, from --memory-limit, its cgroup or the machine.',
    ),
    memoryBudgetBytes: gauge('memory_budget_bytes', 'Size of the memory budget that all clients of this member share.'),
    memoryUsedBytes: gauge(
      'memory_budget_used_bytes',
      'Memory that clients hold. The use is request, response or watch. Reserves let the sum exceed the budget.',
      ['use'],
    ),
    memoryRefusals: counter(
      'memory_budget_refusals_total',
      'Number of requests and responses that failed because the memory budget was spent.',
    ),
    queuedRequests: gauge(
      'queued_requests',
      'Number of waiting requests. The queue is memory, small_reads, large_reads, writes, logins, snapshots or scrapes.',
      ['queue'],
    ),
    openRequests: gauge('open_requests', 'Number of requests and streams in progress.'),
    connections: gauge('client_connections', 'Number of open client connections.'),
    connectionsLimit: gauge(
      'client_connections_limit',
      'Maximum number of client connections, derived from the limits on memory and open files.',
    ),
    connectionsEvicted: counter(
      'client_connections_evicted_total',
      'Number of client connections closed because of the connection limit.',
    ),

    httpRequests: counts('http_requests_total', 'Number of HTTP requests completed on the client port.', [
      'method',
      'route',
      'code',
    ]),
    httpRequestSeconds: seconds('http_request_seconds', 'Latency of HTTP requests on the client port.', [
      'method',
      'route',
    ]),
    grpcRequests: counts('grpc_requests_total', 'Number of completed etcd API calls, over gRPC or the JSON gateway.', [
      'method',
      'code',
    ]),
    grpcRequestSeconds: seconds(
      'grpc_request_seconds',
      'Duration of etcd API calls, including streams, over gRPC or the JSON gateway.',
      ['method'],
    ),
  };
}
