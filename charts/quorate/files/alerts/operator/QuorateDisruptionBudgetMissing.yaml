groups:
  - name: QuorateDisruptionBudgetMissing
    rules:
      - alert: QuorateDisruptionBudgetMissing
        expr: max by (namespace, name)
          (quorate_operator_cluster_condition{type="DisruptionBudget",status="False",reason!~"Hibernating|TooFewVoters"})
          == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.name }} has no PodDisruptionBudget"
          description: Draining several nodes at once can break quorum. The
            DisruptionBudget condition shows why there is no budget.
          runbook: docs/runbooks/operator.md#quoratedisruptionbudgetmissing
