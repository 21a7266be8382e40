groups:
  - name: QuorateCertificateExpired
    rules:
      - alert: QuorateCertificateExpired
        expr: min by (namespace, quorate_dev_cluster, pod, use)
          (quorate_certificate_not_after_seconds) - time() < 0
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: The {{ $labels.use }} certificate of {{ $labels.pod }} in {{
            $labels.namespace }}/{{ $labels.quorate_dev_cluster }} has expired
          description: New connections that use this certificate are rejected. Existing
            connections work until they close; after that, peers or clients
            cannot reach the member.
          runbook: docs/runbooks/certificates.md#quoratecertificateexpired
