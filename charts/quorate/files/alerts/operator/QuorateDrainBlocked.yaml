groups:
  - name: QuorateDrainBlocked
    rules:
      - alert: QuorateDrainBlocked
        expr: max by (namespace, name)
          (quorate_operator_cluster_condition{type="DrainBlocked",status="True"})
          == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.name }} has blocked a node drain
            for 30 minutes"
          description: Evicting the pod would break quorum. The DrainBlocked condition
            shows the pod, the node, and the members that are not ready.
          runbook: docs/runbooks/availability.md#quoratedrainblocked
