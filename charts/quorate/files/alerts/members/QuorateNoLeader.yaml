groups:
  - name: QuorateNoLeader
    rules:
      - alert: QuorateNoLeader
        expr: >-
          max by (namespace, quorate_dev_cluster) (quorate_leader_known) == 0
                or max by (namespace, quorate_dev_cluster) (up{quorate_dev_cluster!=""}) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} has no
            leader"
          description: "No member reports a leader. Unless only Prometheus is cut off,
            writes and linearizable reads time out: either a quorum of voters is
            not running, or the voters cannot reach each other."
          runbook: docs/runbooks/availability.md#quoratenoleader
