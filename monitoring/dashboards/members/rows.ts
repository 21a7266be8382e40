/** The members dashboard, for one cluster or all clusters. Every aggregation keeps clusters apart. */
import { FAST_CALLS, SERVER_ERRORS } from '../alerts/grpc.ts';
import { CLUSTER_LABEL, CLUSTER_LABELS, MEMBER_LABEL, MEMBER_LABELS } from '../labels.ts';
import { graph, number, query } from './panels.ts';
import type { Dashboard, Query } from './types.ts';

const MEMBERS = `namespace=~"$namespace",${CLUSTER_LABEL}=~"$cluster",${MEMBER_LABEL}=~"$member"`;
const MEMBER = `{{${MEMBER_LABEL}}}`;

/** @param more additional label matchers */
const series = (metric: string, ...more: readonly string[]): string => `${metric}{${[MEMBERS, ...more].join(',')}}`;
const rate = (metric: string, ...more: readonly string[]): string =>
  `rate(${series(metric, ...more)}[$__rate_interval])`;
const byMember = (expr: string): string => `sum by (${MEMBER_LABELS}) (${expr})`;
/** For metrics that other programs export too, because `All` also selects their series. */
const onlyMembers = (expr: string): string => `${expr} and on (${MEMBER_LABELS}, instance) quorate_info`;
/** Adds a 0 for each member that cannot be scraped, so that a panel shows a number when all members are down. */
const orZeroIfDown = (expr: string): string => `(${expr} or 0 * ${series('up', `${CLUSTER_LABEL}!=""`)})`;
const quantiles = (histogram: string): Query[] =>
  [0.5, 0.99].map((q) =>
    query(
      `p${q * 100} ${MEMBER}`,
      `histogram_quantile(${q}, sum by (${MEMBER_LABELS}, le) (${rate(`${histogram}_bucket`)}))`,
    ),
  );
const fastCalls = byMember(rate('quorate_grpc_requests_total', FAST_CALLS));
const failedCalls = byMember(rate('quorate_grpc_requests_total', FAST_CALLS, SERVER_ERRORS));

export const membersDashboard: Dashboard = {
  uid: 'quorate-members',
  title: 'Quorate / Members',
  description: 'Quorate members: consensus, writes, replication, snapshots, storage and clients.',
  legendPrefix: `{{namespace}}/{{${CLUSTER_LABEL}}}`,
  variables: [
    { name: 'namespace', label: 'Namespace', query: 'label_values(quorate_info, namespace)' },
    {
      name: 'cluster',
      label: 'Cluster',
      query: `label_values(quorate_info{namespace=~"$namespace"}, ${CLUSTER_LABEL})`,
    },
    {
      name: 'member',
      label: 'Member',
      query: `label_values(quorate_info{namespace=~"$namespace",${CLUSTER_LABEL}=~"$cluster"}, ${MEMBER_LABEL})`,
    },
  ],
  rows: [
    {
      title: 'Health',
      panels: [
        number(
          'Active members',
          'Members in the state Member.',
          `sum by (${CLUSTER_LABELS}) ${orZeroIfDown(series('quorate_member_state', 'state="Member"'))}`,
          {
            redBelow: 1,
          },
        ),
        number(
          'Without a leader',
          'Members that have no leader or are down.',
          `sum by (${CLUSTER_LABELS}) (${orZeroIfDown(series('quorate_leader_known'))} == bool 0)`,
          {
            redFrom: 1,
          },
        ),
        number(
          'Quorum-critical',
          'Members whose loss would lose quorum. In a cluster of one or two voters, this is every voter.',
          `sum by (${CLUSTER_LABELS}) (${series('quorate_quorum_critical')})`,
          { redFrom: 1 },
        ),
        number(
          'Out of space',
          'Members whose volume has too little free space to accept writes that grow the store.',
          `sum by (${CLUSTER_LABELS}) (${series('quorate_no_space')})`,
          {
            redFrom: 1,
          },
        ),
        number(
          'Corrupt members',
          "Members whose data differs from the majority's (CORRUPT alarm). Writes are rejected.",
          `max by (${CLUSTER_LABELS}) (${series('quorate_corrupt_members')})`,
          { redFrom: 1 },
        ),
        number(
          'Keys',
          'Current keys in the store, excluding old revisions.',
          `max by (${CLUSTER_LABELS}) (${series('quorate_keys')})`,
        ),
        number(
          'Term',
          'The highest Raft term. It increases with every election.',
          `max by (${CLUSTER_LABELS}) (${series('quorate_term')})`,
        ),
        graph(
          'Member states',
          'none',
          'Joining and Parked members are running but not participating.',
          query('{{state}}', `sum by (${CLUSTER_LABELS}, state) (${series('quorate_member_state')})`),
        ),
        graph(
          'Leader',
          'none',
          '1 for the leader. Two members can briefly both report leadership, in different terms.',
          query(MEMBER, byMember(series('quorate_role', 'role="Leader"'))),
        ),
        graph(
          'Voters and learners',
          'none',
          'Members in the applied configuration.',
          query(
            `{{role}} according to ${MEMBER}`,
            `sum by (${MEMBER_LABELS}, role) (${series('quorate_cluster_members')})`,
          ),
        ),
      ],
    },
    {
      title: 'Elections',
      panels: [
        graph(
          'Terms',
          'none',
          'The term increases with every election. A member that stays behind is partitioned.',
          query(MEMBER, series('quorate_term')),
        ),
        graph(
          'Leader changes',
          'none',
          'Leader changes per five minutes, as seen by each member. A rolling update causes one or two; more ' +
            'indicate slow disks or networks.',
          query(MEMBER, `increase(${series('quorate_leader_changes_total')}[5m])`),
        ),
        graph(
          'Elections',
          'none',
          'Election events per five minutes.',
          query(
            'started: {{reason}}',
            `sum by (${CLUSTER_LABELS}, reason) (increase(${series('quorate_elections_started_total')}[5m]))`,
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
        graph(
          'Rejected writes',
          'ops',
          'Writes rejected before they were proposed. Clients can retry them.',
          query('{{reason}}', `sum by (${CLUSTER_LABELS}, reason) (${rate('quorate_proposals_refused_total')})`),
        ),
        graph(
          'Commit latency',
          's',
          'Time from the append on the leader until a quorum has the entry on disk.',
          ...quantiles('quorate_quorum_seconds'),
        ),
        graph(
          'Log sync latency',
          's',
          "Time to append and fsync one batch: the disk's share of write latency.",
          ...quantiles('quorate_log_append_seconds'),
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
          // The index can fall in a restart, which `rate` would show as if the whole log had been committed again.
          query(
            MEMBER,
            byMember(
              `${rate('quorate_commit_index')} unless resets(${series('quorate_commit_index')}[$__rate_interval]) > 0`,
            ),
          ),
        ),
        graph(
          'Replication lag',
          'none',
          'Log entries that each peer is missing, as reported by the leader.',
          query('member {{peer}}', `max by (${CLUSTER_LABELS}, peer) (${series('quorate_peer_entries_behind')})`),
        ),
        graph(
          'Apply lag',
          'none',
          'Entries that are committed but not yet applied to the store.',
          query(MEMBER, byMember(`${series('quorate_commit_index')} - ${series('quorate_applied_index')}`)),
        ),
        graph(
          'Peer round-trip time',
          's',
          'Smoothed.',
          query(`${MEMBER} to {{peer}}`, series('quorate_peer_round_trip_seconds')),
        ),
        graph(
          'Connections',
          'none',
          '1 if the peer is connected.',
          query(`${MEMBER} to {{peer}}`, series('quorate_peer_connected')),
        ),
        graph(
          'Peer traffic',
          'Bps',
          'Bytes per second between members, including snapshots.',
          query(`sent ${MEMBER}`, byMember(rate('quorate_peer_sent_bytes_total'))),
          query(`received ${MEMBER}`, byMember(rate('quorate_peer_received_bytes_total'))),
        ),
        graph(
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
        graph(
          'Snapshots',
          'none',
          'Snapshots per five minutes. A member receives one when it joins or falls behind the retained log.',
          query(`sent ${MEMBER}: {{outcome}}`, `increase(${series('quorate_snapshots_sent_total')}[5m])`),
          query(`received ${MEMBER}: {{outcome}}`, `increase(${series('quorate_snapshots_received_total')}[5m])`),
        ),
        graph(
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
          'Volumes',
          'percentunit',
          'Fraction of the file system that is free. Writes are rejected below the configured minimum free space.',
          query(MEMBER, byMember(`${series('quorate_disk_free_bytes')} / ${series('quorate_disk_size_bytes')}`)),
        ),
        graph(
          'Keys over time',
          'none',
          'Current keys, excluding old revisions.',
          query(MEMBER, series('quorate_keys')),
        ),
        graph(
          'History',
          'none',
          'Retained revisions. The number grows until the next compaction.',
          query(MEMBER, byMember(`${series('quorate_revision')} - ${series('quorate_compacted_revision')}`)),
        ),
        graph('Leases', 'none', 'Active leases.', query(MEMBER, series('quorate_leases'))),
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
        graph(
          'Responses',
          'ops',
          'Responses by HTTP status code.',
          query('{{code}}', `sum by (${CLUSTER_LABELS}, code) (${rate('quorate_http_requests_total')})`),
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
        graph(
          'etcd API server errors',
          'percentunit',
          'Fraction of reads, writes and lease calls that fail with a server error or time out.',
          query(MEMBER, `(${failedCalls} or 0 * ${fastCalls}) / ${fastCalls}`),
        ),
        graph(
          'etcd API latency (p99)',
          's',
          'Excludes streams, which stay open until the client closes them.',
          query(
            '{{method}}',
            `histogram_quantile(0.99, sum by (${CLUSTER_LABELS}, method, le) (${rate('quorate_grpc_request_seconds_bucket', 'method!~".*/(Watch|LeaseKeepAlive|Observe|ServerReflectionInfo)"')}))`,
          ),
        ),
        graph(
          'Watches',
          'none',
          'Slow watchers have fallen behind and are served from history.',
          query(`open ${MEMBER}`, series('quorate_watchers')),
          query(`slow ${MEMBER}`, series('quorate_slow_watchers')),
        ),
      ],
    },
    {
      title: 'Saturation',
      panels: [
        graph(
          'Memory budget',
          'bytes',
          'Memory that clients hold. Run quorate top to see which clients.',
          query(`{{use}} ${MEMBER}`, series('quorate_memory_budget_used_bytes')),
          query(`budget ${MEMBER}`, series('quorate_memory_budget_bytes')),
        ),
        graph(
          'Queued requests',
          'none',
          'Requests that wait for memory or for their turn.',
          query(`{{queue}} ${MEMBER}`, series('quorate_queued_requests')),
        ),
        graph(
          'Load shedding',
          'ops',
          'Requests refused for lack of memory, connections closed at the connection limit, and refusals by limit.',
          query(`requests ${MEMBER}`, rate('quorate_memory_budget_refusals_total')),
          query(`connections ${MEMBER}`, rate('quorate_client_connections_evicted_total')),
          query('limit {{limit}}', `sum by (${CLUSTER_LABELS}, limit) (${rate('quorate_limit_refusals_total')})`),
        ),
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
        graph(
          'RocksDB pending compaction',
          'bytes',
          'Steady growth means that the disk cannot keep up with writes.',
          query(MEMBER, series('quorate_rocksdb_pending_compaction_bytes')),
        ),
        graph(
          'RocksDB backlog',
          'none',
          'RocksDB stalls writes when level 0 files or memtables accumulate.',
          query(`level 0 files ${MEMBER}`, series('quorate_rocksdb_level0_files')),
          query(`memtables ${MEMBER}`, series('quorate_rocksdb_unflushed_memtables')),
          query(`write stall ${MEMBER}`, series('quorate_rocksdb_write_stall')),
          query(`errors ${MEMBER}`, series('quorate_rocksdb_background_errors')),
        ),
      ],
    },
    {
      title: 'Process',
      panels: [
        graph('CPU', 'none', 'Cores in use.', query(MEMBER, byMember(onlyMembers(rate('process_cpu_seconds_total'))))),
        graph(
          'Memory',
          'bytes',
          'Resident memory.',
          query(MEMBER, onlyMembers(series('process_resident_memory_bytes'))),
        ),
        graph(
          'Event loop',
          's',
          'The longest recent stall of the event loop. A stall delays all requests and heartbeats.',
          query(MEMBER, `max_over_time(${series('quorate_event_loop_delay_max_seconds')}[$__rate_interval])`),
        ),
        graph(
          'Open files',
          'none',
          'Open file descriptors, including connections.',
          query(MEMBER, onlyMembers(series('process_open_fds'))),
        ),
        graph(
          'Clock skew',
          's',
          'Largest difference between the clock of a member and those of its peers.',
          query(MEMBER, `max by (${MEMBER_LABELS}) (abs(${series('quorate_peer_clock_skew_seconds')}))`),
        ),
        graph(
          'Certificates',
          's',
          'Time until the certificates in use expire.',
          query(`{{use}} ${MEMBER}`, `${series('quorate_certificate_not_after_seconds')} - time()`),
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
  ],
};
