groups:
  - name: QuorateDataDiffers
    rules:
      - alert: QuorateDataDiffers
        expr: max by (namespace, name)
          (quorate_operator_cluster_condition{type="DataConsistent",status="False"})
          == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The data of the members of {{ $labels.namespace }}/{{ $labels.name }}
            differs and needs manual intervention
          description: A consistency check found different key hashes (CORRUPT alarm), and
            writes are rejected. The operator keeps the corruption from
            spreading and deletes nothing. The DataConsistent condition shows
            which members differ and what to do.
          runbook: docs/runbooks/data-integrity.md#quoratedatadiffers
