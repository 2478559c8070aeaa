{{/* The values of Bitnami's chart that are set and have no effect, one a line. */}}
{{- define "aviary.ignored" -}}
{{- $v := .Values }}
{{- $unused := dict
  "heapSize" "there is no Java heap; set `resources`"
  "replicas" "set `replicaCount`"
  "listenOnAllIPs" "a server always listens at all addresses of its pod"
  "volumePermissions" "`podSecurityContext.fsGroup` gives the volumes to the server"
  "diagnosticMode" "use `kubectl debug`"
  "lifecycleHooks" "a server hands over and drains by itself"
  "automountServiceAccountToken" "the pods always need their token" }}
{{- range list "livenessProbe" "readinessProbe" "startupProbe" "customLivenessProbe" "customReadinessProbe" "customStartupProbe" }}
{{- $_ := set $unused . "the order of a roll depends on the chart's own probes" }}
{{- end }}
{{- range $key, $reason := $unused }}{{ if hasKey $v $key }}
{{ $key }} has no effect: {{ $reason }}.
{{- end }}{{ end }}
{{- range list "metrics" "persistence" "networkPolicy" }}{{ if hasKey (get $v .) "enable" }}
{{ . }}.enable has no effect: set `{{ . }}.enabled`.
{{- end }}{{ end }}
{{- if $v.image.debug }}
image.debug has no effect: set `logLevel`.
{{- end }}
{{- if and $v.service.port (ne (int $v.service.port) (int $v.service.ports.client)) }}
service.port has no effect: set `service.ports.client`.
{{- end }}
{{- end }}

{{/* What the pods read from the annotations of their StatefulSet. A change of them restarts no pod. */}}
{{- define "aviary.wishes" -}}
{{- $v := .Values }}
{{- $all := dict "restore-from" (($v.restore).from | default "" | trimSuffix "/") "restore-to" ($v.restore).to "own-password" $v.admin.existingSecret
  "backup" (ternary (print (include "aviary.fullname" .) "-backup") "" $v.backup.enabled)
  "secret" (ternary (print (include "aviary.fullname" .) "-servers") "" (include "aviary.hasSecret" . | empty | not))
  "alias" (ternary "zookeeper" .Chart.Name (eq .Chart.Name "aviary"))
  "ignored" (include "aviary.ignored" . | trim | replace "\n" " ") }}
{{- if hasKey $v "dnsCacheSeconds" }}{{ $_ := set $all "dns-cache-seconds" (toString $v.dnsCacheSeconds) }}{{ end }}
{{- if kindIs "map" $v.applications }}{{ $kept := dict }}
{{- range $name, $own := $v.applications }}{{ if $own }}{{ $_ := set $kept $name $own }}{{ end }}{{ end }}
{{- $_ := set $all "applications" (toJson $kept) }}
{{- else if not (kindIs "invalid" $v.applications) }}{{ $_ := set $all "applications" "off" }}{{ end }}
{{- $_ := set $all "revoked" (join " " $v.tls.revoked) }}
{{- range $key, $value := $all }}{{ if $value }}
aviary/{{ $key }}: {{ quote $value }}
{{- end }}{{ end }}
{{- end }}

{{/* Whether the servers have a secret. --reuse-values from an earlier chart brings no default. */}}
{{- define "aviary.hasSecret" -}}
{{- if ne (toString .Values.serverSecret) "false" }}true{{ end }}
{{- end }}

{{/* The applications that get a certificate from the pods' CA, as a JSON list. */}}
{{- define "aviary.certified" -}}
{{- $names := list }}
{{- if and .Values.tls.auto (kindIs "map" .Values.applications) }}{{ range $name, $own := .Values.applications }}
{{- if and $own (not $own.login) (has (join "," $own.certificate) (list "" (print "CN=" $name))) }}{{ $names = append $names $name }}{{ end }}
{{- end }}{{ end }}
{{- toJson $names }}
{{- end }}
