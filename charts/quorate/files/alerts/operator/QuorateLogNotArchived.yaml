groups:
  - name: QuorateLogNotArchived
    rules:
      - alert: QuorateLogNotArchived
        expr: max by (namespace, name) (quorate_operator_log_archived) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The log of {{ $labels.namespace }}/{{ $labels.name }} has not been
            archived for ten minutes
          description: Point-in-time recovery (spec.backup.continuous) does not cover
            writes since archiving stopped. Archiving resumes without a gap if
            the members still retain that part of the log. The BackedUp
            condition shows the cause.
          runbook: docs/runbooks/backups.md#quoratelognotarchived
