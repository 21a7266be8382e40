groups:
  - name: QuorateVolumeFillingUp
    rules:
      - alert: QuorateVolumeFillingUp
        expr: min by (namespace, quorate_dev_cluster, pod) (quorate_disk_free_bytes /
          quorate_disk_size_bytes) < 0.2
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The volume of {{ $labels.pod }} in {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} has only {{ $value |
            humanizePercentage }} free space
          description: Writes are rejected when free space falls below the configured
            minimum (QuorateNoSpace). Expand the volumes before then.
          runbook: docs/runbooks/disk-space.md#quoratevolumefillingup
