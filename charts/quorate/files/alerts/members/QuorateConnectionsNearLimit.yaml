groups:
  - name: QuorateConnectionsNearLimit
    rules:
      - alert: QuorateConnectionsNearLimit
        expr: >-
          max by (namespace, quorate_dev_cluster, pod)
          (quorate_client_connections / quorate_client_connections_limit) > 0.8
                or max by (namespace, quorate_dev_cluster, pod) (process_open_fds{quorate_dev_cluster!=""} / process_max_fds{quorate_dev_cluster!=""}) > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.pod }} of {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} uses {{ $value | humanizePercentage
            }} of its connections or file descriptors"
          description: At the limit, new clients cannot open watches or keep-alive
            streams. A client may be leaking connections.
          runbook: docs/runbooks/requests.md#quorateconnectionsnearlimit
