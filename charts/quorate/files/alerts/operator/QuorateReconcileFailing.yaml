groups:
  - name: QuorateReconcileFailing
    rules:
      - alert: QuorateReconcileFailing
        expr: sum by (error) (increase(quorate_operator_reconcile_errors_total[15m])) >
          5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Reconciliations are failing, or their writes are rejected: {{
            $labels.error }}"
          description: The operator retries with backoff. Its log shows the cluster, the
            object and the error.
          runbook: docs/runbooks/operator.md#quoratereconcilefailing
