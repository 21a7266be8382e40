groups:
  - name: QuorateMemberParked
    rules:
      - alert: QuorateMemberParked
        expr: max by (namespace, quorate_dev_cluster, pod, reason)
          (quorate_parked{reason!="Damaged"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.pod }} of {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} is parked: {{ $labels.reason }}"
          description: The member is running but has stopped participating in the cluster.
            The reason label shows why.
          runbook: docs/runbooks/data-integrity.md#quoratememberparked
