groups:
  - name: QuorateMemberDamaged
    rules:
      - alert: QuorateMemberDamaged
        expr: max by (namespace, quorate_dev_cluster, pod)
          (quorate_parked{reason="Damaged"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.pod }} of {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} has detected data corruption"
          description: Data read from disk does not match what was written, and the member
            has stopped participating. The operator replaces it if the other
            members have quorum. The volume or the memory of the node may be
            faulty, which can affect other members on it.
          runbook: docs/runbooks/data-integrity.md#quoratememberdamaged
