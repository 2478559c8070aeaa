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
{{- if include "aviary.hasSecret" . }}
---
# The first pod writes the secret here by which the servers know each other.
apiVersion: v1
kind: Secret
metadata: {{- include "aviary.metadata" (dict "root" . "suffix" "-servers") | nindent 2 }}
type: Opaque
{{- end }}
{{- if .Values.tls.auto }}
---
# The first pod writes the CA here. It outlives the release, as the volumes and the certificates of applications do.
apiVersion: v1
kind: Secret
metadata: {{- include "aviary.metadata" (dict "root" . "suffix" "-ca" "annotations" (include "aviary.kept" $)) | nindent 2 }}
type: Opaque
{{- end }}
{{- range include "aviary.certified" . | fromJsonArray }}
---
# The leader's pod writes the key and certificate of this application here, and renews them.
apiVersion: v1
kind: Secret
metadata: {{- include "aviary.metadata" (dict "root" $ "suffix" (print "-app-" .)) | nindent 2 }}
type: Opaque
{{- end }}
