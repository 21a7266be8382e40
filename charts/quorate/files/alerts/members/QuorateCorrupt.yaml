groups:
  - name: QuorateCorrupt
    rules:
      - alert: QuorateCorrupt
        expr: max by (namespace, quorate_dev_cluster) (quorate_corrupt_members) > 0
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: "The data of the members of {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} differs: writes are rejected"
          description: The members have different hashes for the same revision (CORRUPT
            alarm). Changes to keys and leases are rejected to contain the
            corruption. Reads still succeed, but reads from the member named in
            the alarm cannot be trusted.
          runbook: docs/runbooks/data-integrity.md#quoratecorrupt
