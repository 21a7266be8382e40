groups:
  - name: QuorateGrpcRequestsSlow
    rules:
      - alert: QuorateGrpcRequestsSlow
        expr: histogram_quantile(0.99, sum by (namespace, quorate_dev_cluster, pod, le)
          (rate(quorate_grpc_request_seconds_bucket{method=~".*/(Range|Put|DeleteRange|Txn|LeaseGrant|LeaseRevoke|LeaseTimeToLive)"}[5m])))
          > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: etcd API calls to {{ $labels.pod }} of {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} take {{ $value | humanizeDuration }}
            (p99)
          description: The slow_request lines in the log of the member name the clients
            and keys.
          runbook: docs/runbooks/latency.md#quorategrpcrequestsslow
