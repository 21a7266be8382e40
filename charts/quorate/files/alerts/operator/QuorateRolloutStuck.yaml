groups:
  - name: QuorateRolloutStuck
    rules:
      - alert: QuorateRolloutStuck
        expr: max by (namespace, name)
          (quorate_operator_cluster_condition{type="MembersUpToDate",status="False",reason!~"WaitsForTurn|WaitsForWindow"})
          == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: Members of {{ $labels.namespace }}/{{ $labels.name }} have been
            outdated for an hour
          description: A new image or setting has not reached all members. If one member
            fails to start with it, the rollout stops and the other members keep
            serving.
          runbook: docs/runbooks/operator.md#quoraterolloutstuck
