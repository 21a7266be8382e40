groups:
  - name: QuorateFollowerLagging
    rules:
      - alert: QuorateFollowerLagging
        expr: max by (namespace, quorate_dev_cluster, peer)
          (quorate_peer_entries_behind) > 5000
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Member {{ $labels.peer }} of {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} is {{ $value | humanize }} entries
            behind
          description: The member cannot contribute to a quorum until it catches up, so
            the cluster tolerates fewer failures. Reads on this member are
            delayed.
          runbook: docs/runbooks/latency.md#quoratefollowerlagging
