{{- if .Values.crds.install }}
{{- $metadata := "\nmetadata:" }}
{{- with include "quorate.withCommonLabels" (list . dict) }}
{{- $metadata = printf "\nmetadata:\n  labels:%s" (nindent 4 .) }}
{{- end }}
{{ .Files.Get "files/quorate.dev_raftclusters.yaml" | replace "\nmetadata:" $metadata }}
---
{{ .Files.Get "files/quorate.dev_raftbackups.yaml" | replace "\nmetadata:" $metadata }}
---
{{ .Files.Get "files/quorate.dev_raftusers.yaml" | replace "\nmetadata:" $metadata }}
{{- end }}
