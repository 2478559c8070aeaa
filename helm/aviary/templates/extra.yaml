{{- range .Values.extraDeploy }}
---
{{ include "aviary.render" (list $ .) }}
{{- end }}
