groups:
  - name: QuorateClusterDegraded
    rules:
      - alert: QuorateClusterDegraded
        expr: max by (namespace, name)
          (quorate_operator_cluster_condition{type="Degraded",status="True"}) ==
          1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.name }} has been degraded for 30
            minutes"
          description: The cluster has a problem, such as a failed member, that the
            operator has not repaired in that time. The Degraded condition shows
            the cause.
          runbook: docs/runbooks/availability.md#quorateclusterdegraded
