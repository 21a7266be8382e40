groups:
  - name: QuorateLimitNear
    rules:
      - alert: QuorateLimitNear
        expr: max by (namespace, quorate_dev_cluster, prefix) (quorate_prefix_keys /
          quorate_prefix_keys_limit > 0.9 or quorate_prefix_bytes /
          quorate_prefix_bytes_limit > 0.9)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Prefix {{ $labels.prefix }} in {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} uses {{ $value | humanizePercentage
            }} of its quota
          description: When the quota is reached, writes that add data under this prefix
            are rejected. Other prefixes are not affected.
          runbook: docs/runbooks/requests.md#quoratelimitnear
