# What to say of a cluster that must last. Everything else has a default: kubectl explain raftcluster.spec
apiVersion: quorate.dev/v1
kind: RaftCluster
metadata:
  name: settings
spec:
  replicas: 3
  # Pin it: without, the cluster follows the operator's own image when the operator is upgraded.
  # image: REGISTRY/quorate:0.2.0
  # A deletion by mistake waits until this is false, and then still leaves the volumes.
  deletionProtection: true
  storage:
    size: 20Gi # It can grow later, never shrink.
    # Up to this size it grows by itself, where the class lets volumes grow.
    # growTo: 100Gi
    # A class whose volumes outlive a node, or healing waits for the node.
    # storageClassName: fast
    reclaimPolicy: Retain
    scaleDownPolicy: Delete
  resources:
    requests:
      cpu: 500m
      memory: 1Gi
    limits:
      memory: 1Gi # No limit of CPU: a throttled leader loses its followers.
  scheduling:
    # A node of its own for each member, or it stays pending.
    defaults: Required
  config:
    autoCompactionRetentionMinutes: 1440
  tls:
    # Between members it is the default. Clients find the CA in the Secret settings-client-tls.
    client:
      mode: OperatorManaged
  monitoring:
    # Degraded where the API server has no PodMonitor or PrometheusRule. dashboards: Enabled is the same for Grafana.
    podMonitor: Enabled
    prometheusRule: Enabled
    # What Prometheus selects by: of the chart kube-prometheus-stack the name of its release.
    # labels: {release: kube-prometheus-stack}
  healing:
    # Longer than a node takes to reboot: a replacement copies all data.
    notReadyAfterSeconds: 600
