groups:
  - name: QuorateNoSpace
    rules:
      - alert: QuorateNoSpace
        expr: max by (namespace, quorate_dev_cluster, pod) (quorate_no_space) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.pod }} of {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} is out of disk space: writes are
            rejected"
          description: Free space on the volume is below the configured minimum. Writes
            that grow the store fail with HTTP 507 on every member. Deletes,
            compaction and membership changes still work.
          runbook: docs/runbooks/disk-space.md#quoratenospace
