groups:
  - name: QuorateStorageNotReady
    rules:
      - alert: QuorateStorageNotReady
        expr: max by (namespace, name)
          (quorate_operator_cluster_condition{type="StorageReady",status="False"})
          == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Volumes of {{ $labels.namespace }}/{{ $labels.name }} are not ready
          description: A volume is not bound, cannot be expanded, or is full. The
            StorageReady condition shows which one.
          runbook: docs/runbooks/disk-space.md#quoratestoragenotready
