groups:
  - name: QuorateOperatorDown
    rules:
      - alert: QuorateOperatorDown
        expr: absent(quorate_operator_leader)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: No Quorate operator is running
          description: Clusters keep serving, but no members are replaced, scaled or
            updated, and no certificates are renewed, until an operator runs.
          runbook: docs/runbooks/operator.md#quorateoperatordown
