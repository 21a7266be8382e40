groups:
  - name: QuorateSnapshotsFailing
    rules:
      - alert: QuorateSnapshotsFailing
        expr: sum by (namespace, quorate_dev_cluster)
          (increase(quorate_snapshots_sent_total{outcome="Failed"}[15m])) > 3
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Snapshot transfers in {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} are failing
          description: A member that has fallen behind the retained log cannot catch up
            without a snapshot.
          runbook: docs/runbooks/latency.md#quoratesnapshotsfailing
