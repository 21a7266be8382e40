groups:
  - name: QuorateSnapshotLoop
    rules:
      - alert: QuorateSnapshotLoop
        expr: sum by (namespace, quorate_dev_cluster)
          (increase(quorate_snapshots_sent_total{outcome="Installed"}[30m])) > 6
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} has sent {{
            $value | humanize }} snapshots in 30 minutes"
          description: A member repeatedly installs a snapshot and then falls behind the
            retained log again. Each snapshot transfers the whole store.
          runbook: docs/runbooks/latency.md#quoratesnapshotloop
