groups:
  - name: QuorateBackupOverdue
    rules:
      - alert: QuorateBackupOverdue
        expr: max by (namespace, name)
          (quorate_operator_cluster_condition{type="BackedUp",status="False",reason!~"BackupFailed|LogNotArchived"})
          == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.name }} has had no verified backup
            for two schedule periods"
          description: If the cluster were lost now, you could restore only the last
            verified backup. The BackedUp condition shows its time and the
            cause.
          runbook: docs/runbooks/backups.md#quoratebackupoverdue
