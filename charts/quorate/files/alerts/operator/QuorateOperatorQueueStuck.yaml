groups:
  - name: QuorateOperatorQueueStuck
    rules:
      - alert: QuorateOperatorQueueStuck
        expr: max(quorate_operator_queue_oldest_seconds) > 300
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: A cluster has waited {{ $value | humanizeDuration }} to be reconciled
          description: The operator cannot keep up with its work queue. It lacks
            resources, or the API server is throttling it.
          runbook: docs/runbooks/operator.md#quorateoperatorqueuestuck
