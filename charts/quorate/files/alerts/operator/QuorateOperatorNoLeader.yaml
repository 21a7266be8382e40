groups:
  - name: QuorateOperatorNoLeader
    rules:
      - alert: QuorateOperatorNoLeader
        expr: sum by (namespace) (quorate_operator_leader) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: No Quorate operator replica is the leader
          description: No replica holds the leader election Lease, so no members are
            replaced, scaled or updated, and no certificates are renewed.
          runbook: docs/runbooks/operator.md#quorateoperatornoleader
