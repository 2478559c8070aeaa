# The pods follow these settings without a restart. Old pods still need them when `liveSettings` turns off, or during a rollback.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "aviary.metadata" (dict "root" $ "suffix" "-settings" "annotations" (include "aviary.kept" $)) | nindent 2 }}
data: {{- include "aviary.liveKeys" . | nindent 2 }}
