# The pods record here that the ensemble is founded. The chart sets no key, so an upgrade changes none.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "aviary.metadata" (dict "root" . "suffix" "-ensemble") | nindent 2 }}
{{- if not .Values.admin.existingSecret }}
---
# The first pod writes the administrator's user:password into the key `credential`.
apiVersion: v1
kind: Secret
metadata: {{- include "aviary.metadata" (dict "root" . "suffix" "-operator") | nindent 2 }}
type: Opaque
{{- end }}
