{{- /*
The operator's permissions, with one rule for each purpose. test/chart/rbac.test.ts checks them against the code.
Server-side apply requires "patch", and also "create" for new objects.
*/ -}}

{{- /* Rules for the namespaces that contain RaftClusters. */ -}}
{{- define "quorate.namespacedRules" -}}
# Read the spec. Patch manages the finalizer that delays deletion until the volume reclaim policy is applied.
- apiGroups: [quorate.dev]
  resources: [raftclusters]
  verbs: [get, list, watch, patch]
# Update the status.
- apiGroups: [quorate.dev]
  resources: [raftclusters/status]
  verbs: [patch]
# Set blockOwnerDeletion on owner references, if the API server enforces this permission.
- apiGroups: [quorate.dev]
  resources: [raftclusters/finalizers]
  verbs: [update]
# Create scheduled RaftBackups and delete expired ones. Patch adds the RaftCluster as the owner of a user's RaftBackup.
- apiGroups: [quorate.dev]
  resources: [raftbackups]
  verbs: [list, watch, create, patch, delete]
- apiGroups: [quorate.dev]
  resources: [raftbackups/status]
  verbs: [patch]
# Reconcile RaftUsers and update their status.
- apiGroups: [quorate.dev]
  resources: [raftusers]
  verbs: [get, list, watch]
- apiGroups: [quorate.dev]
  resources: [raftusers/status]
  verbs: [patch]
# Run backup Jobs under a dedicated ServiceAccount that has no permissions, and the Jobs that test a pod template.
- apiGroups: [batch]
  resources: [jobs]
  verbs: [list, watch, create, delete]
- apiGroups: ['']
  resources: [serviceaccounts]
  verbs: [create, patch]
# Manage the members' StatefulSets. The operator deletes them only for a requested restore.
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list, watch, create, patch, delete]
# Run the restore, log archiver and follower pods.
- apiGroups: [apps]
  resources: [deployments]
  verbs: [get, list, watch, create, patch, delete]
# Observe member pods, set role labels, and delete failed pods and pods on dead nodes.
- apiGroups: ['']
  resources: [pods]
  verbs: [get, list, watch, patch, delete]
# Restart healthy voters by eviction, which respects the PodDisruptionBudget.
- apiGroups: ['']
  resources: [pods/eviction]
  verbs: [create]
# Annotate and expand volumes, and delete those of removed members. The StatefulSets create them.
- apiGroups: ['']
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, patch, delete]
# Manage the Services of the members.
- apiGroups: ['']
  resources: [services]
  verbs: [get, list, watch, create, patch, delete]
# The leader's Service has no selector: the operator writes its single endpoint.
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [get, list, watch, create, patch, delete]
# OpenShift requires this permission for an endpoint with a pod address.
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices/restricted]
  verbs: [create]
# Manage the admin token and the certificates. The operator lists only Secrets with its label, but RBAC cannot
# express that. If this access is too broad, scope=Namespace restricts it to one namespace.
- apiGroups: ['']
  resources: [secrets]
  verbs: [get, list, watch, create, patch]
{{- if .Values.rbac.ownerEnforcement }}
# OpenShift requires delete to change an object's owner, as after a restore or for deletion protection.
- apiGroups: ['']
  resources: [secrets, serviceaccounts]
  verbs: [delete]
{{- end }}
# Protect quorum during drains.
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
# Manage the members' NetworkPolicies, and find other policies that select the members.
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, list, watch, create, patch, delete]
# Record events, and read the warnings that explain why a pod is rejected or does not start.
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [list, create, patch]
# Detect a terminating namespace, in which nothing can be created. In a Role, this covers only its own namespace.
- apiGroups: ['']
  resources: [namespaces]
  verbs: [get]
# Manage monitoring objects, if their CRDs are installed.
- apiGroups: [monitoring.coreos.com]
  resources: [podmonitors, prometheusrules]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [grafana.integreatly.org]
  resources: [grafanadashboards]
  verbs: [get, list, watch, create, patch, delete]
{{- end }}

{{- /* Rules for cluster-scoped resources. */ -}}
{{- define "quorate.clusterRules" -}}
# Detect whether a member's node is deleted, out of service or cordoned.
- apiGroups: ['']
  resources: [nodes]
  verbs: [get, list, watch]
# Find the node of a local disk.
- apiGroups: ['']
  resources: [persistentvolumes]
  verbs: [list, watch]
# Check whether a storage class allows volume expansion.
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [list, watch]
{{- if eq .Values.scope "Cluster" }}
# Detect terminating namespaces.
- apiGroups: ['']
  resources: [namespaces]
  verbs: [list, watch]
{{- end }}
{{- end }}

{{- /* Rules for the operator's own namespace. */ -}}
{{- define "quorate.ownRules" -}}
# Leader election.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, create, patch]
{{- end }}
