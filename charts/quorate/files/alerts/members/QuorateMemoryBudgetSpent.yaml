groups:
  - name: QuorateMemoryBudgetSpent
    rules:
      - alert: QuorateMemoryBudgetSpent
        expr: >-
          sum by (namespace, quorate_dev_cluster, pod)
          (rate(quorate_memory_budget_refusals_total[5m])) > 0
                or sum by (namespace, quorate_dev_cluster, pod) (quorate_queued_requests{queue="memory"}) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Clients have spent the memory budget of {{ $labels.pod }} of {{
            $labels.namespace }}/{{ $labels.quorate_dev_cluster }}
          description: Requests of the largest consumers wait or fail. Run quorate top to
            find these clients.
          runbook: docs/runbooks/requests.md#quoratememorybudgetspent
