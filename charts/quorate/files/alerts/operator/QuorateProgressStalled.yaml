groups:
  - name: QuorateProgressStalled
    rules:
      - alert: QuorateProgressStalled
        expr: max by (namespace, name)
          (quorate_operator_cluster_condition{type="Progressing",status="False"})
          == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.name }} is making no progress"
          description: A change has exceeded spec.progressDeadlineSeconds. status.plan
            shows the next action and its blockers.
          runbook: docs/runbooks/operator.md#quorateprogressstalled
