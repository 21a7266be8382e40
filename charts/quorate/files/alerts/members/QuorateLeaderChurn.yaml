groups:
  - name: QuorateLeaderChurn
    rules:
      - alert: QuorateLeaderChurn
        expr: max by (namespace, quorate_dev_cluster)
          (increase(quorate_leader_changes_total[15m])) > 4
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} had {{
            $value | humanize }} leader changes in 15 minutes"
          description: Each leader change briefly pauses writes. A rolling update or a
            drain normally causes one or two.
          runbook: docs/runbooks/latency.md#quorateleaderchurn
