groups:
  - name: QuorateClusterUnavailable
    rules:
      - alert: QuorateClusterUnavailable
        expr: max by (namespace, name)
          (quorate_operator_cluster_condition{type="Available",status="False",reason!~"Hibernating"})
          == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.name }} is unavailable"
          description: The operator cannot find a quorum of voters, so writes and
            linearizable reads fail. The Available condition lists the missing
            members.
          runbook: docs/runbooks/availability.md#quorateclusterunavailable
