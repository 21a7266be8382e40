groups:
  - name: QuorateCertificateExpiring
    rules:
      - alert: QuorateCertificateExpiring
        expr: min by (namespace, quorate_dev_cluster, pod, use)
          (quorate_certificate_not_after_seconds) - time() < 7 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The {{ $labels.use }} certificate of {{ $labels.pod }} in {{
            $labels.namespace }}/{{ $labels.quorate_dev_cluster }} expires in {{
            $value | humanizeDuration }}
          description: The certificate should already have been renewed. After it expires,
            connections with this member are rejected.
          runbook: docs/runbooks/certificates.md#quoratecertificateexpiring
