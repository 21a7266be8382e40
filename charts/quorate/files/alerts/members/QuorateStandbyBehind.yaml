groups:
  - name: QuorateStandbyBehind
    rules:
      - alert: QuorateStandbyBehind
        expr: max by (namespace, quorate_dev_cluster) (quorate_follow_behind_seconds) >
          60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Standby {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} is {{
            $value | humanizeDuration }} behind its source cluster
          description: If the source cluster were lost now, the writes that have not been
            replicated would be lost.
          runbook: docs/runbooks/backups.md#quoratestandbybehind
