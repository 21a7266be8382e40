groups:
  - name: QuorateGrpcRequestsFailing
    rules:
      - alert: QuorateGrpcRequestsFailing
        expr: |-
          sum by (namespace, quorate_dev_cluster, pod) (rate(quorate_grpc_requests_total{method=~".*/(Range|Put|DeleteRange|Txn|LeaseGrant|LeaseRevoke|LeaseTimeToLive)",code=~"Unknown|DeadlineExceeded|ResourceExhausted|Internal|Unavailable|DataLoss"}[5m]))
                / sum by (namespace, quorate_dev_cluster, pod) (rate(quorate_grpc_requests_total{method=~".*/(Range|Put|DeleteRange|Txn|LeaseGrant|LeaseRevoke|LeaseTimeToLive)"}[5m])) > 0.05
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | humanizePercentage }} of etcd API calls to {{ $labels.pod
            }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} are
            failing"
          description: Reads, writes or lease calls fail or time out. The member may be
            overloaded, out of space or without a leader.
          runbook: docs/runbooks/requests.md#quorategrpcrequestsfailing
