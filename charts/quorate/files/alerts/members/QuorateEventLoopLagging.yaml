groups:
  - name: QuorateEventLoopLagging
    rules:
      - alert: QuorateEventLoopLagging
        expr: max by (namespace, quorate_dev_cluster, pod)
          (avg_over_time(quorate_event_loop_delay_max_seconds[5m])) > 0.2
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The event loop of {{ $labels.pod }} of {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} stalls for {{ $value |
            humanizeDuration }}
          description: Each stall delays all requests and heartbeats. Check for CPU
            throttling, and run quorate top.
          runbook: docs/runbooks/latency.md#quorateeventlooplagging
