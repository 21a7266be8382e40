groups:
  - name: QuorateClusterIdConflict
    rules:
      - alert: QuorateClusterIdConflict
        expr: max by (namespace, name)
          (quorate_operator_cluster_condition{type="ClusterIDConsistent",status="False"})
          == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Volumes of {{ $labels.namespace }}/{{ $labels.name }} belong to
            different clusters
          description: Members or volumes hold data of more than one cluster ID. The
            operator has stopped changing the cluster, because any action could
            destroy data.
          runbook: docs/runbooks/data-integrity.md#quorateclusteridconflict
