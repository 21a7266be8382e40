/** The collapsed rows of the members dashboard, in the order of a diagnosis: from symptoms to their causes. */
import { FAST_CALLS, SERVER_ERRORS } from '../../alerts/grpc.ts';
import { CLUSTER_LABELS, MEMBER_LABELS } from '../../labels.ts';
import { eventGraph, graph, query, sparseGraph, withAlerts } from '../panels.ts';
import type { Query, Row } from '../types.ts';
import { byMember, commitRate, MEMBER, rate, series } from './queries.ts';

/** For metrics that other programs export too, because `All` also selects their series. */
const onlyMembers = (expr: string): string => `${expr} and on (${MEMBER_LABELS}, instance) quorate_info`;
const quantiles = (histogram: string): Query[] =>
  [0.5, 0.99].map((q) =>
    query(
      `p${q * 100} ${MEMBER}`,
      `histogram_quantile(${q}, sum by (${MEMBER_LABELS}, le) (${rate(`${histogram}_bucket`)}))`,
    ),
  );
const fastCalls = byMember(rate('quorate_grpc_requests_total', FAST_CALLS));
const failedCalls = byMember(rate('quorate_grpc_requests_total', FAST_CALLS, SERVER_ERRORS));

export const rows: readonly Row[] = [
  {
    title: 'Members and elections',
    panels: [
      withAlerts(
        ['QuorateMemberParked', 'QuorateMemberDamaged'],
        sparseGraph(
          'Member states',
          'none',
          'Joining and Parked members are running but not participating.',
          query('{{state}}', `sum by (${CLUSTER_LABELS}, state) (${series('quorate_member_state')})`),
        ),
      ),
      sparseGraph(
        'Voters and learners',
        'none',
        'The configuration that each member has applied.',
        query(`{{role}}s ${MEMBER}`, `sum by (${MEMBER_LABELS}, role) (${series('quorate_cluster_members')})`),
      ),
      sparseGraph(
        'Leadership',
        'none',
        '1 for the leader. Two members can briefly both report leadership, in different terms.',
        query(MEMBER, byMember(series('quorate_role', 'role="Leader"'))),
      ),
      withAlerts(
        ['QuorateQuorumAtRisk'],
        sparseGraph(
          'Quorum-critical',
          'none',
          'Members whose loss would lose quorum. In a cluster of one or two voters, this is every voter.',
          query(MEMBER, series('quorate_quorum_critical')),
        ),
      ),
      graph(
        'Terms',
        'none',
        'The term increases with every election. A member that stays behind is partitioned.',
        query(MEMBER, series('quorate_term')),
      ),
      withAlerts(
        ['QuorateLeaderChurn'],
        eventGraph(
          'Leader changes',
          'none',
          'Leader changes per five minutes, as seen by each member. A rolling update causes one or two; more ' +
            'indicate slow disks or networks.',
          query(MEMBER, `increase(${series('quorate_leader_changes_total')}[5m])`),
        ),
      ),
      eventGraph(
        'Elections',
        'none',
        'Election events per five minutes.',
        query(
          'started: {{reason}}',
          `sum by (${CLUSTER_LABELS}, reason) (increase(${series('quorate_elections_started_total')}[5m]))`,
        ),
        query(
          'handed over: {{reason}}',
          `sum by (${CLUSTER_LABELS}, reason) (increase(${series('quorate_leader_handovers_total')}[5m]))`,
        ),
        query('won', `sum by (${CLUSTER_LABELS}) (increase(${series('quorate_elections_won_total')}[5m]))`),
        query(
          'lost: {{reason}}',
          `sum by (${CLUSTER_LABELS}, reason) (increase(${series('quorate_elections_lost_total')}[5m]))`,
        ),
        query(
          'stepped down: {{reason}}',
          `sum by (${CLUSTER_LABELS}, reason) (increase(${series('quorate_step_downs_total')}[5m]))`,
        ),
      ),
    ],
  },
  {
    title: 'Clients',
    panels: [
      graph(
        'Requests',
        'ops',
        'Requests completed on the client port.',
        query(
          '{{method}} {{route}}',
          `sum by (${CLUSTER_LABELS}, method, route) (${rate('quorate_http_requests_total')})`,
        ),
      ),
      withAlerts(
        ['QuorateRequestsFailing'],
        graph(
          'Responses',
          'ops',
          'Responses by HTTP status code.',
          query('{{code}}', `sum by (${CLUSTER_LABELS}, code) (${rate('quorate_http_requests_total')})`),
        ),
      ),
      graph(
        'Request latency (p99)',
        's',
        'Watches stay open until the client closes them.',
        query(
          '{{method}} {{route}}',
          `histogram_quantile(0.99, sum by (${CLUSTER_LABELS}, method, route, le) (${rate('quorate_http_request_seconds_bucket', 'route!="/v1/watch"')}))`,
        ),
      ),
      graph(
        'etcd API calls',
        'ops',
        'Calls over gRPC or the JSON gateway. Streams are counted when they end.',
        query('{{method}}', `sum by (${CLUSTER_LABELS}, method) (${rate('quorate_grpc_requests_total')})`),
      ),
      graph(
        'etcd API results',
        'ops',
        'Completed calls by gRPC status code.',
        query('{{code}}', `sum by (${CLUSTER_LABELS}, code) (${rate('quorate_grpc_requests_total')})`),
      ),
      withAlerts(
        ['QuorateGrpcRequestsFailing'],
        graph(
          'etcd API server errors',
          'percentunit',
          'Fraction of reads, writes and lease calls that fail with a server error or time out.',
          query(MEMBER, `(${failedCalls} or 0 * ${fastCalls}) / ${fastCalls}`),
        ),
      ),
      withAlerts(
        ['QuorateGrpcRequestsSlow'],
        graph(
          'etcd API latency (p99)',
          's',
          'Excludes streams, which stay open until the client closes them.',
          query(
            '{{method}}',
            `histogram_quantile(0.99, sum by (${CLUSTER_LABELS}, method, le) (${rate('quorate_grpc_request_seconds_bucket', 'method!~".*/(Watch|LeaseKeepAlive|Observe|ServerReflectionInfo)"')}))`,
          ),
        ),
      ),
      withAlerts(
        ['QuorateSlowWatchers'],
        sparseGraph(
          'Watches',
          'none',
          'Slow watchers have fallen behind and are served from history.',
          query(`open ${MEMBER}`, series('quorate_watchers')),
          query(`slow ${MEMBER}`, series('quorate_slow_watchers')),
        ),
      ),
    ],
  },
  {
    title: 'Writes',
    panels: [
      graph(
        'Committed writes',
        'ops',
        'Writes that each member received from its clients. The sum is the write rate of the cluster.',
        query(MEMBER, byMember(rate('quorate_proposals_committed_total'))),
      ),
      graph(
        'Pending writes',
        'none',
        'Writes waiting to be committed or applied.',
        query(MEMBER, series('quorate_proposals_pending')),
      ),
      withAlerts(
        ['QuorateWritesRefused'],
        sparseGraph(
          'Rejected writes',
          'ops',
          'Writes rejected before they were proposed. Clients can retry them.',
          query('{{reason}}', `sum by (${CLUSTER_LABELS}, reason) (${rate('quorate_proposals_refused_total')})`),
        ),
      ),
      withAlerts(
        ['QuorateLogSyncSlow'],
        graph(
          'Log sync latency',
          's',
          "Time to append and fsync one batch: the disk's share of write latency.",
          ...quantiles('quorate_log_append_seconds'),
        ),
      ),
      graph(
        'Replication latency',
        's',
        "Time from sending entries to a peer until its acknowledgment: the network plus the peer's disk.",
        ...quantiles('quorate_replicate_seconds'),
      ),
      graph(
        'Apply latency',
        's',
        'Time to apply one batch of committed entries to the store.',
        ...quantiles('quorate_apply_seconds'),
      ),
      graph(
        'Flush latency',
        's',
        'Time to write applied changes to RocksDB. Writes wait for it only when it is slow.',
        ...quantiles('quorate_write_out_seconds'),
      ),
      graph(
        'Log',
        'Bps',
        'Bytes synced to the Raft log per second.',
        query(MEMBER, byMember(rate('quorate_log_appended_bytes_total'))),
      ),
      graph(
        'Entries per batch',
        'none',
        'Entries per log sync. Batches grow automatically with load.',
        query(
          MEMBER,
          `${byMember(rate('quorate_log_appended_entries_total'))} / ${byMember(rate('quorate_log_append_seconds_count'))}`,
        ),
      ),
    ],
  },
  {
    title: 'Replication',
    panels: [
      graph(
        'Commits',
        'ops',
        'Log entries committed per second, as seen by each member.',
        query(MEMBER, byMember(commitRate)),
      ),
      withAlerts(
        ['QuorateApplyLagging'],
        graph(
          'Apply lag',
          'none',
          'Entries that are committed but not yet applied to the store.',
          query(MEMBER, byMember(`${series('quorate_commit_index')} - ${series('quorate_applied_index')}`)),
        ),
      ),
      graph(
        'Peer round-trip time',
        's',
        'Smoothed.',
        query(`${MEMBER} to {{peer}}`, series('quorate_peer_round_trip_seconds')),
      ),
      withAlerts(
        ['QuoratePeerUnreachable'],
        graph(
          'Connections',
          'none',
          '1 if the peer is connected.',
          query(`${MEMBER} to {{peer}}`, series('quorate_peer_connected')),
        ),
      ),
      graph(
        'Peer traffic',
        'Bps',
        'Bytes per second between members, including snapshots.',
        query(`sent ${MEMBER}`, byMember(rate('quorate_peer_sent_bytes_total'))),
        query(`received ${MEMBER}`, byMember(rate('quorate_peer_received_bytes_total'))),
      ),
      sparseGraph(
        'Messages',
        'ops',
        'Messages are dropped when there is no connection or the queue is full. Raft retransmits them.',
        query(`sent ${MEMBER}`, byMember(rate('quorate_peer_sent_messages_total'))),
        query(`received ${MEMBER}`, byMember(rate('quorate_peer_received_messages_total'))),
        query(`dropped ${MEMBER}`, byMember(rate('quorate_peer_dropped_messages_total'))),
      ),
      graph(
        'Applied entries',
        'ops',
        'Entries applied to the store per second, including those that a restarted member replays from its log.',
        query(MEMBER, byMember(rate('quorate_applied_entries_total'))),
      ),
    ],
  },
  {
    title: 'Snapshots',
    panels: [
      withAlerts(
        ['QuorateSnapshotLoop', 'QuorateSnapshotsFailing'],
        eventGraph(
          'Snapshots',
          'none',
          'Snapshots per five minutes. A member receives one when it joins or falls behind the retained log.',
          query(`sent ${MEMBER}: {{outcome}}`, `increase(${series('quorate_snapshots_sent_total')}[5m])`),
          query(`received ${MEMBER}: {{outcome}}`, `increase(${series('quorate_snapshots_received_total')}[5m])`),
        ),
      ),
      sparseGraph(
        'Snapshot traffic',
        'Bps',
        'Limited by the configured snapshot rate.',
        query(`sent ${MEMBER}`, byMember(rate('quorate_snapshot_sent_bytes_total'))),
        query(`received ${MEMBER}`, byMember(rate('quorate_snapshot_received_bytes_total'))),
      ),
      graph(
        'Snapshot duration',
        's',
        'Mean over five minutes.',
        query(
          `send ${MEMBER}`,
          `${byMember(`increase(${series('quorate_snapshot_send_seconds_sum')}[5m])`)} / ${byMember(`increase(${series('quorate_snapshot_send_seconds_count')}[5m])`)}`,
        ),
        query(
          `receive and install ${MEMBER}`,
          `${byMember(`increase(${series('quorate_snapshot_receive_seconds_sum')}[5m])`)} / ${byMember(`increase(${series('quorate_snapshot_receive_seconds_count')}[5m])`)}`,
        ),
      ),
    ],
  },
  {
    title: 'Saturation',
    panels: [
      withAlerts(
        ['QuorateMemoryBudgetSpent'],
        sparseGraph(
          'Memory budget',
          'bytes',
          'Memory that clients hold. Run quorate top to see which clients.',
          query(`{{use}} ${MEMBER}`, series('quorate_memory_budget_used_bytes')),
          query(`budget ${MEMBER}`, series('quorate_memory_budget_bytes')),
        ),
      ),
      sparseGraph(
        'Queued requests',
        'none',
        'Requests that wait for memory or for their turn.',
        query(`{{queue}} ${MEMBER}`, series('quorate_queued_requests')),
      ),
      sparseGraph(
        'Load shedding',
        'ops',
        'Requests refused for lack of memory, connections closed at the connection limit, and refusals by limit.',
        query(`requests ${MEMBER}`, rate('quorate_memory_budget_refusals_total')),
        query(`connections ${MEMBER}`, rate('quorate_client_connections_evicted_total')),
        query('limit {{limit}}', `sum by (${CLUSTER_LABELS}, limit) (${rate('quorate_limit_refusals_total')})`),
      ),
      withAlerts(
        ['QuorateConnectionsNearLimit'],
        graph(
          'Connections and file descriptors',
          'percentunit',
          'Fraction of each limit that is in use.',
          query(
            `connections ${MEMBER}`,
            `${series('quorate_client_connections')} / ${series('quorate_client_connections_limit')}`,
          ),
          query(
            `file descriptors ${MEMBER}`,
            onlyMembers(`${series('process_open_fds')} / ${series('process_max_fds')}`),
          ),
        ),
      ),
      graph(
        'RocksDB pending compaction',
        'bytes',
        'Steady growth means that the disk cannot keep up with writes.',
        query(MEMBER, series('quorate_rocksdb_pending_compaction_bytes')),
      ),
      withAlerts(
        ['QuorateRocksDbBacklog'],
        sparseGraph(
          'RocksDB backlog',
          'none',
          'RocksDB stalls writes when level 0 files or memtables accumulate.',
          query(`level 0 files ${MEMBER}`, series('quorate_rocksdb_level0_files')),
          query(`memtables ${MEMBER}`, series('quorate_rocksdb_unflushed_memtables')),
          query(`write stall ${MEMBER}`, series('quorate_rocksdb_write_stall')),
          query(`errors ${MEMBER}`, series('quorate_rocksdb_background_errors')),
        ),
      ),
    ],
  },
  {
    title: 'Storage',
    panels: [
      graph(
        'Store',
        'bytes',
        'Approximate size of the store on disk and in memory.',
        query(MEMBER, series('quorate_store_size_bytes')),
      ),
      graph(
        'Log',
        'bytes',
        'Size of the retained Raft log, which is truncated at the configured limit. A leader retains more ' +
          'for a member that lags or is unavailable.',
        query(MEMBER, series('quorate_log_size_bytes')),
      ),
      graph(
        'Keys',
        'none',
        'Current keys, excluding old revisions. If all are cached, the member serves current reads from memory.',
        query(MEMBER, series('quorate_keys')),
        query(`cached ${MEMBER}`, series('quorate_cache_keys')),
      ),
      graph(
        'Range cache',
        'bytes',
        'Memory for current keys and values. A capacity that drops to 4 MiB shows memory pressure.',
        query(MEMBER, series('quorate_cache_size_bytes')),
        query(`capacity ${MEMBER}`, series('quorate_cache_capacity_bytes')),
      ),
      graph(
        'History',
        'none',
        'Retained revisions. The number grows until the next compaction.',
        query(MEMBER, byMember(`${series('quorate_revision')} - ${series('quorate_compacted_revision')}`)),
      ),
      withAlerts(
        ['QuorateLeasesNearLimit'],
        graph(
          'Leases',
          'none',
          'Active leases, and their limit.',
          query(MEMBER, series('quorate_leases')),
          query(`limit ${MEMBER}`, series('quorate_limit_capacity', 'limit="leases"')),
        ),
      ),
    ],
  },
  {
    title: 'Process',
    panels: [
      graph('CPU', 'none', 'Cores in use.', query(MEMBER, byMember(onlyMembers(rate('process_cpu_seconds_total'))))),
      graph('Memory', 'bytes', 'Resident memory.', query(MEMBER, onlyMembers(series('process_resident_memory_bytes')))),
      withAlerts(
        ['QuorateEventLoopLagging'],
        graph(
          'Event loop',
          's',
          'The longest recent stall of the event loop. A stall delays all requests and heartbeats.',
          query(MEMBER, `max_over_time(${series('quorate_event_loop_delay_max_seconds')}[$__rate_interval])`),
        ),
      ),
      graph(
        'Open files',
        'none',
        'Open file descriptors, including connections.',
        query(MEMBER, onlyMembers(series('process_open_fds'))),
      ),
      withAlerts(
        ['QuorateClockSkew'],
        graph(
          'Clock skew',
          's',
          'Largest difference between the clock of a member and those of its peers.',
          query(MEMBER, `max by (${MEMBER_LABELS}) (abs(${series('quorate_peer_clock_skew_seconds')}))`),
        ),
      ),
      withAlerts(
        ['QuorateCertificateExpiring', 'QuorateCertificateExpired'],
        graph(
          'Certificates',
          's',
          'Time until the certificates in use expire.',
          query(`{{use}} ${MEMBER}`, `${series('quorate_certificate_not_after_seconds')} - time()`),
        ),
      ),
      graph(
        'Versions',
        'none',
        'Members by version and data format. The cluster uses the lowest format.',
        query(
          '{{version}} (format {{format}})',
          `count by (${CLUSTER_LABELS}, version, format) (${series('quorate_info')})`,
        ),
      ),
    ],
  },
];
