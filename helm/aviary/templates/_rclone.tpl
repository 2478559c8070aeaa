{{/* The image has no rclone. An init container copies the program from rclone's own image. */}}

{{- define "aviary.rcloneContainer" -}}
{{- $image := (.Values.rclone).image | default "rclone/rclone:1.71" }}
{{- $hasRegistry := regexMatch "^([^/]*[.:][^/]*|localhost)/" $image -}}
- name: rclone
  image: {{ list (ternary "" (.Values.global).imageRegistry $hasRegistry) $image | compact | join "/" | quote }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  command: [sh, -c, 'cp "$(command -v rclone)" /run/aviary/tools/']
  securityContext: {{- include "aviary.securityContext" (list . .Values.containerSecurityContext) | nindent 4 }}
  resources: {{- include "aviary.resources" (list . dict) | nindent 4 }}
  volumeMounts: [{name: tools, mountPath: /run/aviary/tools}]
{{- end }}

{{- define "aviary.rcloneMounts" -}}
- {name: tools, mountPath: /run/aviary/tools, readOnly: true}
- {name: rclone, mountPath: /run/aviary/rclone, readOnly: true}
{{- end }}

{{- define "aviary.rcloneVolumes" -}}
- {name: tools, emptyDir: {}}
- name: rclone
  secret: {secretName: {{ (.Values.rclone).existingSecret | default (print (include "aviary.fullname" .) "-rclone") | quote }}, optional: true}
{{- end }}
