{{- with include "aviary.live" . }}
# The pods follow these settings without a restart. Old pods still need them during a rollback, so Helm keeps the ConfigMap.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "aviary.metadata" (dict "root" $ "suffix" "-settings" "annotations" (dict "helm.sh/resource-policy" "keep")) | nindent 2 }}
data: {{- nindent 2 . }}
{{- end }}
