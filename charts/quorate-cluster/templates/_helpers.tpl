{{- define "quorate-cluster.fullname" -}}
{{- $joined := printf "%s-%s" .Release.Name .Chart.Name -}}
{{- .Values.fullnameOverride | default (contains .Chart.Name .Release.Name | ternary .Release.Name $joined) -}}
{{- end }}

{{/*
Keeps a protected cluster's RaftUsers on uninstall, but lets an upgrade delete a user that was removed from the values.
Helm has no policy for that. However, its uninstall ignores the case of "keep", and its upgrade does not.
*/}}
{{- define "quorate-cluster.keepUser" -}}
helm.sh/resource-policy: Keep
argocd.argoproj.io/sync-options: Delete=false
{{- end }}
