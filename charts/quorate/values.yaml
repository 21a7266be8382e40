# Settings of the operator. Each cluster is configured in its RaftCluster (`kubectl explain raftcluster.spec`).

# Image of the operator. RaftClusters that do not set spec.image also run it.
image:
  repository: quorate
  # Defaults to the chart's appVersion.
  tag: ''
  # Pins the image by digest (sha256:...). If set, the tag is ignored.
  digest: ''
  pullPolicy: IfNotPresent
# Pull secrets of the operator's pods: [{name: NAME}]. For members, set spec.imagePullSecrets in the RaftCluster.
imagePullSecrets: []

nameOverride: ''
fullnameOverride: ''

# Number of operator replicas. One is the leader; a standby takes over within seconds.
replicas: 2

# Cluster: manage RaftClusters in all namespaces. Namespace: manage only the release's namespace, using Roles
# (plus permission to read nodes, PersistentVolumes and storage classes; see rbac.nodes).
scope: Cluster

crds:
  # Install and upgrade the CRDs with the release. They are kept on uninstall, because deleting them deletes every cluster.
  install: true

rbac:
  create: true
  # With scope Namespace, create a ClusterRole that can only read nodes, PersistentVolumes and storage classes. Without it,
  # the operator cannot detect deleted or out-of-service nodes, and does not replace members whose local disk was lost.
  nodes: true
  # Grant delete on Secrets, ServiceAccounts and StatefulSets. The admission plugin OwnerReferencesPermissionEnforcement,
  # which OpenShift enables, requires it to change their owners after a restore and for deletion protection.
  ownerEnforcement: false

serviceAccount:
  create: true
  # Defaults to a name derived from the release name.
  name: ''
  annotations: {}

# Minimum log level: debug, info, warn or error.
logLevel: info

resources:
  requests:
    cpu: 50m
    # Covers the peak with 100 RaftClusters.
    memory: 320Mi
  limits:
    memory: 512Mi

# Keeps at least one operator replica running during drains. Applies only with two or more replicas.
podDisruptionBudget:
  enabled: true

# Omit runAsUser and runAsGroup (65532), so that a platform such as OpenShift can assign them. For members, set
# spec.omitUserIDs in the RaftCluster.
omitUserIDs: false

# Labels for all objects of the chart, and for the operator's pods. No selector uses them.
commonLabels: {}
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
# Replaces the default anti-affinity, which prefers a different node for each replica.
affinity: {}
topologySpreadConstraints: []
priorityClassName: ''

metrics:
  service:
    # Create the Service NAME-metrics.
    enabled: true
    annotations: {}
  podMonitor:
    # Requires the Prometheus Operator CRDs.
    enabled: false
    interval: 30s
    labels: {}

prometheusRule:
  # Requires the Prometheus Operator CRDs.
  enabled: false
  labels: {}
  # Also include the member alerts, for all clusters that this Prometheus scrapes. To avoid duplicate alerts, a
  # RaftCluster then gets its own PrometheusRule only if its spec.monitoring.prometheusRule is Enabled.
  members: false
  # Base URL of this release's docs/runbooks, with a trailing slash. If set, alerts have a runbook_url annotation,
  # and the dashboards' panels link to their runbooks.
  runbooks: ''

dashboards:
  # Create dashboard ConfigMaps, which the Grafana chart's sidecar discovers by label.
  enabled: false
  labels:
    grafana_dashboard: '1'
  annotations: {}
