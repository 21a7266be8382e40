groups:
  - name: QuorateSlowWatchers
    rules:
      - alert: QuorateSlowWatchers
        expr: max by (namespace, quorate_dev_cluster, pod) (quorate_slow_watchers) > 0
        for: 30m
        labels:
          severity: info
        annotations:
          summary: "{{ $value | humanize }} watches on {{ $labels.pod }} of {{
            $labels.namespace }}/{{ $labels.quorate_dev_cluster }} are falling
            behind"
          description: These watchers receive events late. A watch is canceled when its
            next revision is compacted.
          runbook: docs/runbooks/requests.md#quorateslowwatchers
