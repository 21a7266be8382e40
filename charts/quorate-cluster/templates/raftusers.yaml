{{- range $name, $spec := .Values.users }}
---
apiVersion: quorate.dev/v1
kind: RaftUser
metadata:
  name: {{ $name | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  {{- if ($.Values.spec).deletionProtection }}
  annotations:
    {{- include "quorate-cluster.keepUser" $ | nindent 4 }}
  {{- end }}
spec:
  {{- set (deepCopy $spec) "clusterName" (include "quorate-cluster.fullname" $) | toYaml | nindent 2 }}
{{- end }}
