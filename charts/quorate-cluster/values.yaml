# The name of the RaftCluster and its client Service. Defaults to RELEASE-CHART, where CHART is the dependency's alias, or
# to RELEASE if that contains CHART. With the alias "etcd", this is the name that Bitnami's chart uses.
fullnameOverride: ''

# Metadata of the RaftCluster.
labels: {}
annotations: {}

# The spec of the RaftCluster: see `kubectl explain raftcluster.spec`. With deletionProtection, `helm uninstall` keeps
# the RaftCluster and its RaftUsers.
spec: {}

# The spec of each RaftUser by name, without clusterName: see `kubectl explain raftuser.spec`. A user turns
# authentication on, unless spec.authentication is Disabled. For example:
#   orders:
#     permissions: [{prefix: orders/, access: ReadWrite}]
users: {}
