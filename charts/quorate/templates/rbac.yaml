{{- if .Values.rbac.create }}
{{- $name := include "quorate.fullname" . }}
{{- $isClusterWide := eq .Values.scope "Cluster" }}
{{- if or $isClusterWide .Values.rbac.nodes }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  # ClusterRole names are global, so the name includes the release's namespace.
  name: {{ printf "%s:%s" .Release.Namespace $name }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
rules:
  {{- include "quorate.clusterRules" . | nindent 2 }}
  {{- if $isClusterWide }}
  {{- include "quorate.namespacedRules" . | nindent 2 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ printf "%s:%s" .Release.Namespace $name }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ printf "%s:%s" .Release.Namespace $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "quorate.serviceAccountName" . }}
    namespace: {{ .Release.Namespace }}
---
{{- end }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
rules:
  {{- include "quorate.ownRules" . | nindent 2 }}
  {{- if not $isClusterWide }}
  {{- include "quorate.namespacedRules" . | nindent 2 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "quorate.serviceAccountName" . }}
    namespace: {{ .Release.Namespace }}
{{- if $isClusterWide }}
---
# Aggregates RaftClusters, RaftBackups and RaftUsers into the default admin, edit and view roles.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ printf "%s:%s-edit" .Release.Namespace $name }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-admin: 'true'
    rbac.authorization.k8s.io/aggregate-to-edit: 'true'
rules:
  # Users who can edit Deployments can also edit and scale RaftClusters.
  - apiGroups: [quorate.dev]
    resources: [raftclusters, raftclusters/scale, raftbackups, raftusers]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ printf "%s:%s-view" .Release.Namespace $name }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: 'true'
rules:
  - apiGroups: [quorate.dev]
    resources:
      [
        raftclusters,
        raftclusters/scale,
        raftclusters/status,
        raftbackups,
        raftbackups/status,
        raftusers,
        raftusers/status,
      ]
    verbs: [get, list, watch]
{{- end }}
{{- end }}
