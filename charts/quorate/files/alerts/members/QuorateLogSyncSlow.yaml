groups:
  - name: QuorateLogSyncSlow
    rules:
      - alert: QuorateLogSyncSlow
        expr: histogram_quantile(0.99, sum by (namespace, quorate_dev_cluster, pod, le)
          (rate(quorate_log_append_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The disk of {{ $labels.pod }} in {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} takes {{ $value | humanizeDuration }}
            to sync the log (p99)
          description: Every write waits for a log sync on a quorum of members. A leader
            whose syncs exceed the election timeout loses leadership.
          runbook: docs/runbooks/latency.md#quoratelogsyncslow
