groups:
  - name: QuorateMemberDown
    rules:
      - alert: QuorateMemberDown
        expr: up{quorate_dev_cluster!=""} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.pod }} of {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} is down"
          description: "Prometheus cannot scrape this member: it is not running, cannot
            start, or its node is unreachable. The cluster stays available while
            the other members have quorum."
          runbook: docs/runbooks/availability.md#quoratememberdown
