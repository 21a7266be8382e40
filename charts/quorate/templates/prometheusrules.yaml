{{- define "quorate.ruleGroups" -}}
{{- $text := .text }}
{{- if .runbooks }}
{{- $text = $text | replace "runbook: docs/runbooks/" (printf "runbook_url: %s" .runbooks) }}
{{- end }}
{{- ($text | fromYaml).groups | toYaml }}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "quorate.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorate.standardLabels" . | nindent 4 }}
    {{- with include "quorate.withCommonLabels" (list $ .Values.prometheusRule.labels) }}
    {{- . | nindent 4 }}
    {{- end }}
spec:
  groups:
    {{- range $path, $_ := .Files.Glob "files/alerts/operator/*.yaml" }}
    {{- include "quorate.ruleGroups" (dict "text" ($.Files.Get $path) "runbooks" $.Values.prometheusRule.runbooks) | nindent 4 }}
    {{- end }}
    {{- if .Values.prometheusRule.members }}
    {{- range $path, $_ := .Files.Glob "files/alerts/members/*.yaml" }}
    {{- include "quorate.ruleGroups" (dict "text" ($.Files.Get $path) "runbooks" $.Values.prometheusRule.runbooks) | nindent 4 }}
    {{- end }}
    {{- end }}
{{- end }}
