groups:
  - name: QuorateApplyLagging
    rules:
      - alert: QuorateApplyLagging
        expr: max by (namespace, quorate_dev_cluster, pod) (quorate_commit_index -
          quorate_applied_index) > 5000
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.pod }} of {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} has {{ $value | humanize }} committed
            entries left to apply"
          description: The member applies committed entries more slowly than they arrive,
            which delays responses to its clients.
          runbook: docs/runbooks/latency.md#quorateapplylagging
