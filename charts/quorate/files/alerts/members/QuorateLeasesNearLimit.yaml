groups:
  - name: QuorateLeasesNearLimit
    rules:
      - alert: QuorateLeasesNearLimit
        expr: max by (namespace, quorate_dev_cluster)
          (quorate_limit_usage{limit="leases"} /
          quorate_limit_capacity{limit="leases"}) > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} uses {{
            $value | humanizePercentage }} of its leases"
          description: At the limit, new expiring keys are rejected. Locks and
            registrations have a small reserve.
          runbook: docs/runbooks/requests.md#quorateleasesnearlimit
