# Prometheus configuration for members outside Kubernetes. Alerts and dashboards need three labels that Kubernetes
# would add automatically: namespace and quorate_dev_cluster identify the cluster, and pod identifies the member.
rule_files: ["alerts/*.yaml"]
scrape_configs:
  - job_name: quorate
    scrape_interval: 15s
    static_configs:
      - targets: ["10.0.0.1:2381"]
        labels: { namespace: production, quorate_dev_cluster: orders, pod: m1 }
      - targets: ["10.0.0.2:2381"]
        labels: { namespace: production, quorate_dev_cluster: orders, pod: m2 }
      - targets: ["10.0.0.3:2381"]
        labels: { namespace: production, quorate_dev_cluster: orders, pod: m3 }
