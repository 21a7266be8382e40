apiVersion: quorate.dev/v1
kind: RaftCluster
metadata:
  name: {{ include "quorate-cluster.fullname" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  {{- with .Values.labels }}
  labels:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- $keep := (.Values.spec).deletionProtection | empty | ternary dict (dict "helm.sh/resource-policy" "keep") }}
  {{- with merge dict (.Values.annotations | default dict) $keep }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- toYaml .Values.spec | nindent 2 }}
