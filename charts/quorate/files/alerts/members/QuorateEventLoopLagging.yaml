groups:
  - name: QuorateEventLoopLagging
    rules:
      - alert: QuorateEventLoopLagging
        expr: max by (namespace, quorate_dev_cluster, pod)
          (avg_over_time(nodejs_eventloop_lag_p99_seconds{quorate_dev_cluster!=""}[5m]))
          > 0.2
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The event loop of {{ $labels.pod }} of {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} lags by {{ $value | humanizeDuration
            }} (p99)
          description: The lag delays every request and heartbeat. Check for CPU
            throttling, and run quorate top.
          runbook: docs/runbooks/QuorateEventLoopLagging.md
