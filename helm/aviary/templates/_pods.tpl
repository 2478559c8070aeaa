{{/* What the pods of the servers and of the backup have in common. */}}

{{- define "aviary.image" -}}
{{- $image := .Values.image }}
{{- $name := list ((.Values.global).imageRegistry | default $image.registry) $image.repository | compact | join "/" }}
{{- if $image.digest }}{{ $name }}@{{ $image.digest }}{{ else }}{{ $name }}:{{ $image.tag | default .Chart.AppVersion }}{{ end }}
{{- end }}

{{/* (list $ CONTEXT): a security context. OpenShift chooses the user and the groups itself. */}}
{{- define "aviary.securityContext" -}}
{{- $context := omit (last .) "enabled" }}
{{- $adapt := ((((first .).Values.global).compatibility).openshift).adaptSecurityContext | default "auto" }}
{{- if or (eq $adapt "force") (and (eq $adapt "auto") ((first .).Capabilities.APIVersions.Has "security.openshift.io/v1")) }}
{{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}
{{- end }}
{{- toYaml (ternary $context dict (last .).enabled) }}
{{- end }}

{{- define "aviary.podSettings" -}}
enableServiceLinks: false
securityContext: {{- include "aviary.securityContext" (list . .Values.podSecurityContext) | nindent 2 }}
{{- with concat ((.Values.global).imagePullSecrets | default list) .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ if kindIs "string" . }}{{ tpl . $ | quote }}{{ else }}{{ tpl .name $ | quote }}{{ end }}
  {{- end }}
{{- end }}
{{- range $key := list "nodeSelector" "tolerations" "priorityClassName" "schedulerName" "hostAliases" "dnsPolicy" "dnsConfig" }}
{{- with get $.Values $key }}
{{ $key }}: {{- include "aviary.render" (list $ .) | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}

{{/* (list $ RESOURCES) */}}
{{- define "aviary.containerSettings" -}}
{{- $root := first . -}}
image: {{ include "aviary.image" $root | quote }}
imagePullPolicy: {{ $root.Values.image.pullPolicy }}
securityContext: {{- include "aviary.securityContext" (list $root $root.Values.containerSecurityContext) | nindent 2 }}
resources: {{- include "aviary.resources" . | nindent 2 }}
{{- end }}

{{/* (list $ RESOURCES). A preset has Bitnami's requests and limits of CPU and memory. */}}
{{- define "aviary.resources" -}}
{{- $v := (first .).Values }}
{{- $usual := dict "requests" (dict "cpu" "100m" "memory" "128Mi") }}
{{- $presets := dict "nano" "100m 128Mi 150m 192Mi" "micro" "250m 256Mi 375m 384Mi" "small" "500m 512Mi 750m 768Mi" "medium" "500m 1Gi 750m 1536Mi"
  "large" "1 2Gi 1500m 3Gi" "xlarge" "1 3Gi 3 6Gi" "2xlarge" "1 3Gi 6 12Gi" }}
{{- with get $presets (toString $v.resourcesPreset) }}{{ with split " " . }}
{{- $usual = dict "requests" (dict "cpu" ._0 "memory" ._1) "limits" (dict "cpu" ._2 "memory" ._3) }}
{{- end }}{{ end }}
{{- last . | default $v.resources | default $usual | toYaml }}
{{- end }}

{{/* (list $ CLASS): the line for a storage class; "-" asks for a volume without one. */}}
{{- define "aviary.storageClass" -}}
{{- $global := (first .).Values.global | default dict }}
{{- with $global.storageClass | default (last .) | default $global.defaultStorageClass -}}
storageClassName: {{ eq . "-" | ternary "" . | quote }}
{{- end }}
{{- end }}

{{/* (list $ "client" or "quorum"): the volume with the files for TLS. The kubelet renews them in a running pod. */}}
{{- define "aviary.tlsVolume" -}}
{{- $root := first . }}
{{- $kind := last . }}
{{- $tls := get $root.Values.tls $kind -}}
- name: tls-{{ $kind }}
  projected:
    sources:
      - secret: {name: {{ tpl ($tls.secretName | default $tls.existingSecret) $root | quote }}}
      {{- if and (not $tls.secretName) (or $tls.passwordsSecretName $tls.keystorePassword) }}
      - secret:
          name: {{ tpl $tls.passwordsSecretName $root | default (printf "%s-%s-tls-pass" (include "aviary.fullname" $root) $kind) | quote }}
          items:
            - {key: {{ $tls.passwordsSecretKeystoreKey | default "keystore-password" | quote }}, path: keystore.password}
            - {key: {{ $tls.passwordsSecretTruststoreKey | default "truststore-password" | quote }}, path: truststore.password}
      {{- end }}
{{- end }}

{{/* (list $ "client" or "quorum"): the keys of zoo.cfg for that volume, as a map. */}}
{{- define "aviary.tlsConfig" -}}
{{- $root := first . }}
{{- $kind := last . }}
{{- $tls := get $root.Values.tls $kind }}
{{- $isQuorum := eq $kind "quorum" }}
{{- $prefix := ternary "ssl.quorum" "ssl" $isQuorum }}
{{- $folder := printf "/run/aviary/tls-%s" $kind }}
{{- if $isQuorum }}
sslQuorum: "true"
sslQuorumReloadCertFiles: "true"
{{- else }}
secureClientPort: {{ $root.Values.containerPorts.tls | quote }}
client.certReload: "true"
{{- end }}
{{ $prefix }}.clientAuth: {{ $tls.auth | default (ternary "need" "none" (and $isQuorum (ne $tls.secretName ""))) }}
{{- if $tls.secretName }}
{{ $prefix }}.keyStore.location: {{ $folder }}/tls.crt
{{- if or $isQuorum (has $tls.auth (list "want" "need")) }}
{{ $prefix }}.trustStore.location: {{ $folder }}/ca.crt
{{- end }}
{{- else }}
{{ $prefix }}.keyStore.location: {{ $folder }}/{{ $tls.existingSecretKeystoreKey | default "zookeeper.keystore.jks" }}
{{ $prefix }}.trustStore.location: {{ $folder }}/{{ $tls.existingSecretTruststoreKey | default "zookeeper.truststore.jks" }}
{{- if or $tls.passwordsSecretName $tls.keystorePassword }}
{{ $prefix }}.keyStore.passwordPath: {{ $folder }}/keystore.password
{{ $prefix }}.trustStore.passwordPath: {{ $folder }}/truststore.password
{{- end }}
{{- end }}
{{- end }}
