{{- if .Values.dashboards.enabled }}
{{- range $path, $_ := .Files.Glob "files/dashboards/*.json" }}
{{- $json := $.Files.Get $path }}
{{- with $.Values.prometheusRule.runbooks }}
{{- $json = regexReplaceAll `(\w+) \(docs/runbooks/([^)]+)\)` $json (printf "[${1}](%s${2})" .) }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorate.fullname" $ }}-dashboard-{{ base $path | trimSuffix ".json" }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "quorate.standardLabels" $ | nindent 4 }}
    {{- with include "quorate.withCommonLabels" (list $ $.Values.dashboards.labels) }}
    {{- . | nindent 4 }}
    {{- end }}
  {{- with $.Values.dashboards.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  quorate-{{ base $path }}: |
    {{- $json | nindent 4 }}
{{- end }}
{{- end }}
