# Recommended settings for production. For all other fields and their defaults: kubectl explain raftcluster.spec
#
# First set your bucket under `backup`, and create its Secrets. Keep a copy of backup.keys outside Kubernetes.
#
#   kubectl create secret generic settings-bucket --from-literal=AWS_ACCESS_KEY_ID=… --from-literal=AWS_SECRET_ACCESS_KEY=…
#   openssl rand -hex 32 > backup.keys && kubectl create secret generic settings-backup-keys --from-file=keys=backup.keys
apiVersion: quorate.dev/v1
kind: RaftCluster
metadata:
  name: settings
spec:
  replicas: 3
  # Pin the image. Otherwise the cluster is upgraded whenever the operator is.
  # image: REGISTRY/quorate:0.14.0
  # An accidental delete waits until this is false, and even then the volumes are kept.
  deletionProtection: true
  storage:
    size: 20Gi # Volumes can be expanded later, but not shrunk.
    # Expand volumes automatically up to this size, if the storage class allows expansion.
    # growTo: 100Gi
    # Use a class whose volumes survive the loss of a node. Otherwise recovery waits for the node.
    # The class should also encrypt its volumes.
    # storageClassName: fast
    reclaimPolicy: Retain
    scaleDownPolicy: Delete
  resources:
    requests:
      cpu: 500m
      memory: 1Gi
    limits:
      memory: 1Gi # No CPU limit: a throttled leader misses heartbeats.
  scheduling:
    # Each member needs its own node with the label topology.kubernetes.io/zone, or its pod stays pending.
    # If your nodes have no zones, add topologySpreadConstraints: []
    defaults: Required
  config:
    autoCompactionRetentionMinutes: 1440
  tls:
    # Peer TLS is on by default. Clients find the CA in the Secret settings-client-tls.
    client:
      mode: OperatorManaged
  # Every client must log in. Give each application a RaftUser, like the one below.
  authentication: Enabled
  networkPolicy:
    # The pods in this namespace. Add the namespaces of other clients.
    clientsFrom:
      - podSelector: {}
  backup:
    schedule: 0 3 * * *
    # Also archive the log, for point-in-time recovery.
    continuous: true
    destination:
      s3:
        bucket: my-bucket
        prefix: settings
        region: eu-central-1
        credentialsSecretName: settings-bucket
    encryptionSecretName: settings-backup-keys
  monitoring:
    # The cluster is Degraded if the PodMonitor or PrometheusRule CRD is missing. For Grafana, add dashboards: Enabled.
    podMonitor: Enabled
    prometheusRule: Enabled
    # The labels that Prometheus selects. For kube-prometheus-stack, use the name of its Helm release.
    # labels: {release: kube-prometheus-stack}
  healing:
    # Longer than a node reboot, because a replacement copies all data.
    notReadyAfterSeconds: 600
    # Also replace a member whose node stays dead. This deletes its volume, and force-deletes its pod.
    # It needs a spare node in the member's zone, and a volume for that node.
    deadNodeAfterSeconds: 1800
---
# The application finds its login and the CA in the Secret orders-quorate.
apiVersion: quorate.dev/v1
kind: RaftUser
metadata:
  name: orders
spec:
  clusterName: settings
  permissions:
    - prefix: orders/
      access: ReadWrite
      limits: { keys: 100000, size: 256Mi, writesPerSecond: 200 }
