groups:
  - name: QuorateVotersShareNode
    rules:
      - alert: QuorateVotersShareNode
        expr: max by (namespace, name)
          (quorate_operator_cluster_condition{type="SurvivesNodeLoss",status="False",reason!~"Hibernating|TooFewVoters|TooFewNodes"})
          == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.name }} would lose quorum with a
            single node"
          description: Too many voters run on one node, although there are enough nodes to
            separate them. The SurvivesNodeLoss condition shows the node and the
            voters.
          runbook: docs/runbooks/operator.md#quoratevoterssharenode
