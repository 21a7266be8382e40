groups:
  - name: QuorateClusterPaused
    rules:
      - alert: QuorateClusterPaused
        expr: max by (namespace, name)
          (quorate_operator_cluster_condition{type="Paused",status="True"}) == 1
        for: 1d
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.name }} has been paused for a day"
          description: While spec.paused is true, the operator does not replace, scale or
            update members, and does not renew certificates, which can expire.
          runbook: docs/runbooks/operator.md#quorateclusterpaused
