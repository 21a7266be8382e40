groups:
  - name: QuorateWritesRefused
    rules:
      - alert: QuorateWritesRefused
        expr: sum by (namespace, quorate_dev_cluster, reason)
          (rate(quorate_proposals_refused_total{reason!="Stopping"}[5m])) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} is rejecting
            writes: {{ $labels.reason }}"
          description: More than one write per second is rejected before it is proposed.
          runbook: docs/runbooks/requests.md#quoratewritesrefused
