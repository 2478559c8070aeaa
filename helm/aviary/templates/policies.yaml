{{- $v := .Values }}
{{- $selector := include "aviary.selector" (list . "zookeeper") | fromYaml }}
{{- if $v.pdb.create }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "aviary.metadata" (dict "root" .) | nindent 2 }}
spec:
  {{- if $v.pdb.minAvailable }}
  minAvailable: {{ $v.pdb.minAvailable }}
  {{- else }}
  maxUnavailable: {{ toString $v.pdb.maxUnavailable | default 1 }}
  {{- end }}
  selector: {matchLabels: {{ toJson $selector }}}
{{- end }}
{{- with $v.networkPolicy }}{{ if .enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "aviary.metadata" (dict "root" $) | nindent 2 }}
spec:
  podSelector: {matchLabels: {{ omit $selector "app.kubernetes.io/component" | toJson }}}
  policyTypes: [Ingress, Egress]
  # The pods need each other, DNS and the API server, also where a namespace denies egress by default.
  egress: [{}]
  ingress:
    - from:
        - podSelector: {matchLabels: {{ omit $selector "app.kubernetes.io/component" | toJson }}}
    - ports:
        {{- if not $v.service.disableBaseClientPort }}
        - port: {{ $v.containerPorts.client }}
        {{- end }}
        {{- if $v.tls.client.enabled }}
        - port: {{ $v.containerPorts.tls }}
        {{- end }}
        {{- if $v.metrics.enabled }}
        - port: {{ $v.metrics.containerPort | default $v.containerPorts.metrics }}
        {{- end }}
      {{- if not .allowExternal }}
      from:
        - podSelector: {matchLabels: { {{- include "aviary.fullname" $ }}-client: "true"}}
        {{- if .ingressNSMatchLabels }}
        - namespaceSelector: {matchLabels: {{ toJson .ingressNSMatchLabels }}}
          {{- with .ingressNSPodMatchLabels }}
          podSelector: {matchLabels: {{ toJson . }}}
          {{- end }}
        {{- end }}
      {{- end }}
    {{- with .extraIngress }}
    {{- include "aviary.render" (list $ .) | nindent 4 }}
    {{- end }}
{{- end }}{{ end }}
