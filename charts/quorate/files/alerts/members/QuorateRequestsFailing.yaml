groups:
  - name: QuorateRequestsFailing
    rules:
      - alert: QuorateRequestsFailing
        expr: |-
          sum by (namespace, quorate_dev_cluster) (rate(quorate_http_requests_total{code=~"5..",route!~"/livez|/readyz|/metrics"}[5m]))
                / sum by (namespace, quorate_dev_cluster) (rate(quorate_http_requests_total{route!~"/livez|/readyz|/metrics"}[5m])) > 0.05
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | humanizePercentage }} of requests to {{ $labels.namespace
            }}/{{ $labels.quorate_dev_cluster }} are failing"
          description: Members are returning server errors (5xx). The client library
            retries on other members, so applications see only the requests that
            fail on every attempt.
          runbook: docs/runbooks/requests.md#quoraterequestsfailing
