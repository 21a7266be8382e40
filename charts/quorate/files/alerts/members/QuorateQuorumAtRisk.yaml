groups:
  - name: QuorateQuorumAtRisk
    rules:
      - alert: QuorateQuorumAtRisk
        expr: >-
          max by (namespace, quorate_dev_cluster) (quorate_quorum_critical) == 1
                and on (namespace, quorate_dev_cluster) max by (namespace, quorate_dev_cluster) (quorate_cluster_members{role="Voter"}) >= 3
                unless max by (namespace, quorate_dev_cluster) (quorate_leader_known) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} will lose
            quorum if one more voter fails"
          description: Writes stop if one more voter fails. In a cluster of three voters,
            this means that one is down. A normal restart finishes before this
            alert fires.
          runbook: docs/runbooks/availability.md#quoratequorumatrisk
