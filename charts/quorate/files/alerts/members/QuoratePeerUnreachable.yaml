groups:
  - name: QuoratePeerUnreachable
    rules:
      - alert: QuoratePeerUnreachable
        expr: min by (namespace, quorate_dev_cluster, pod, peer)
          (quorate_peer_connected) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.pod }} of {{ $labels.namespace }}/{{
            $labels.quorate_dev_cluster }} has no connection to member {{
            $labels.peer }}"
          description: If Prometheus can scrape that member, check the network between the
            two members and their peer certificates.
          runbook: docs/runbooks/availability.md#quoratepeerunreachable
