{{- $name := include "aviary.fullname" . }}
{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "aviary.metadata" (dict "root" . "name" (include "aviary.serviceAccount" .) "annotations" .Values.serviceAccount.annotations) | nindent 2 }}
---
{{- end }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "aviary.metadata" (dict "root" .) | nindent 2 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [watch]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-ensemble], verbs: [get, watch, patch]}
  {{- if include "aviary.isLive" . }}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-settings], verbs: [watch]}
  {{- end }}
  {{- $operator := ternary (print $name "-operator") "" (empty .Values.admin.existingSecret) }}
  {{- $servers := ternary "" (print $name "-servers") (empty (include "aviary.hasSecret" .)) }}
  {{- /* A rule without names would cover every Secret of the namespace. */}}
  {{- with compact (list $operator $servers) }}
  - {apiGroups: [""], resources: [secrets], resourceNames: {{ toJson . }}, verbs: [get, patch]}
  {{- end }}
  {{- if .Values.tls.auto }}
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ $name }}-ca], verbs: [get, patch]}
  {{- end }}
  {{- range include "aviary.certified" . | fromJsonArray }}
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ $name }}-app-{{ . }}], verbs: [get, patch]}
  {{- end }}
  # A rollback must replace a pod that is down. The names leave room for `kubectl scale`.
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- range until (int (max 9 .Values.replicaCount)) }}
      - {{ $name }}-{{ . }}
      {{- end }}
    verbs: [get, delete]
  - {apiGroups: [""], resources: [events], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "aviary.metadata" (dict "root" .) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "aviary.serviceAccount" . }}, namespace: {{ include "aviary.namespace" . | quote }}}
