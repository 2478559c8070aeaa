{{- $service := .Values.service }}
{{- $clients := dict }}
{{- if not $service.disableBaseClientPort }}{{ $_ := set $clients "client" "client" }}{{ end }}
{{- if .Values.tls.client.enabled }}{{ $_ := set $clients "tls" "client-tls" }}{{ end }}
# The address for clients. It leads to the servers that are ready.
apiVersion: v1
kind: Service
metadata: {{- include "aviary.metadata" (dict "root" . "annotations" $service.annotations) | nindent 2 }}
spec:
  type: {{ $service.type }}
  {{- range $key := list "clusterIP" "loadBalancerIP" "loadBalancerSourceRanges" "sessionAffinity" "sessionAffinityConfig" "ipFamilyPolicy" "ipFamilies" }}
  {{- with get $service $key }}
  {{ $key }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  {{- if ne $service.type "ClusterIP" }}
  externalTrafficPolicy: {{ $service.externalTrafficPolicy }}
  {{- end }}
  selector: {{- include "aviary.selector" (list . "zookeeper") | nindent 4 }}
  ports:
    {{- range $key, $target := $clients }}
    - name: tcp-{{ $target }}
      port: {{ get $service.ports $key }}
      targetPort: {{ $target }}
      {{- if and (ne $service.type "ClusterIP") (get $service.nodePorts $key) }}
      nodePort: {{ get $service.nodePorts $key }}
      {{- end }}
    {{- end }}
    {{- with $service.extraPorts }}
    {{- include "aviary.render" (list $ .) | nindent 4 }}
    {{- end }}
---
# The names of the pods. Pods that are not ready have names too, or no quorum could form.
apiVersion: v1
kind: Service
metadata: {{- include "aviary.metadata" (dict "root" . "name" (include "aviary.headless" .) "annotations" $service.headless.annotations) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  {{- range $key, $value := pick $service "ipFamilyPolicy" "ipFamilies" }}{{ if $value }}
  {{ $key }}: {{ toJson $value }}
  {{- end }}{{ end }}
  selector: {{- include "aviary.selector" (list . "zookeeper") | nindent 4 }}
  ports:
    {{- range $key, $target := $clients }}
    - {name: tcp-{{ $target }}, port: {{ get $service.ports $key }}, targetPort: {{ $target }}}
    {{- end }}
    - {name: tcp-follower, port: {{ $service.ports.follower }}, targetPort: follower}
    - {name: tcp-election, port: {{ $service.ports.election }}, targetPort: election}
