/** The series that etcd's alerts and dashboards query but that a member may not serve. */

export type AbsentSeries = {
  readonly names: readonly string[];
  /** When and why the series are absent. */
  readonly reason: string;
  /** The alerts that cannot fire without them. */
  readonly alerts: readonly string[];
};

export const absentSeries: readonly AbsentSeries[] = [
  {
    names: ['etcd_server_quota_backend_bytes'],
    reason:
      'Absent if there is no backend quota, as with `quorate node` and in a RaftCluster. The disk is then the limit: ' +
      'use QuorateVolumeFillingUp and QuorateNoSpace.',
    alerts: ['etcdDatabaseQuotaLowSpace', 'etcdExcessiveDatabaseGrowth'],
  },
  {
    names: ['grpc_server_handling_seconds'],
    reason: 'Absent at the `basic` level, as in etcd.',
    alerts: ['etcdGRPCRequestsSlow'],
  },
  {
    names: ['etcd_http_received_total', 'etcd_http_failed_total', 'etcd_http_successful_duration_seconds'],
    reason: "They describe etcd's v2 API, which Quorate does not serve. Only old versions of the alerts use them.",
    alerts: ['etcdHighNumberOfFailedHTTPRequests', 'etcdHTTPRequestsSlow'],
  },
];
