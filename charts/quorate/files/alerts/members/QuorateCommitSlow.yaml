groups:
  - name: QuorateCommitSlow
    rules:
      - alert: QuorateCommitSlow
        expr: histogram_quantile(0.99, sum by (namespace, quorate_dev_cluster, le)
          (rate(quorate_quorum_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Writes in {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }}
            take {{ $value | humanizeDuration }} to reach a quorum (p99)
          description: Commit latency runs from the append on the leader until a quorum
            has the entry on disk. The usual cause is the slowest disk in the
            fastest quorum, or the network between the members.
          runbook: docs/runbooks/latency.md#quoratecommitslow
