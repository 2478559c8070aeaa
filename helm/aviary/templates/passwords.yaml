{{- /* Passwords that the user has written into the values. The chart makes none. */}}
{{- $secrets := dict }}
{{- with .Values.auth.client }}{{ if and .enabled (not .existingSecret) }}
{{- $_ := set $secrets "-client-auth" (dict "client-password" .clientPassword "server-password" .serverPasswords) }}
{{- end }}{{ end }}
{{- with .Values.auth.quorum }}{{ if and .enabled (not .existingSecret) }}
{{- $_ := set $secrets "-quorum-auth" (dict "quorum-learner-password" .learnerPassword "quorum-server-password" .serverPasswords) }}
{{- end }}{{ end }}
{{- range $kind := list "client" "quorum" }}{{ with get $.Values.tls $kind }}
{{- if and .enabled .keystorePassword (not .passwordsSecretName) }}
{{- $_ := set $secrets (printf "-%s-tls-pass" $kind) (dict "keystore-password" .keystorePassword "truststore-password" .truststorePassword) }}
{{- end }}
{{- end }}{{ end }}
{{- with (.Values.rclone).config }}{{ $_ := set $secrets "-rclone" (dict "rclone.conf" .) }}{{ end }}
{{- range $suffix, $passwords := $secrets }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "aviary.metadata" (dict "root" $ "suffix" $suffix) | nindent 2 }}
type: Opaque
data:
  {{- range $key, $password := $passwords }}
  {{ $key }}: {{ $password | default "" | toString | b64enc | quote }}
  {{- end }}
{{- end }}
