groups:
  - name: QuorateClockSkew
    rules:
      - alert: QuorateClockSkew
        expr: max by (namespace, quorate_dev_cluster)
          (abs(quorate_peer_clock_skew_seconds)) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Clocks in {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }}
            differ by {{ $value | humanizeDuration }}
          description: Skew affects token expiry and point-in-time recovery. Check time
            synchronization on the nodes.
          runbook: docs/runbooks/certificates.md#quorateclockskew
