{{/* Names and selectors are those of Bitnami's chart: Kubernetes cannot change them in a StatefulSet. */}}

{{/* An alias names the objects, unless an earlier release of this chart has named them without it. Only the cluster knows that. */}}
{{- define "aviary.name" -}}
{{- $v := .Values }}
{{- if not (or $v.nameOverride $v.fullnameOverride (has .Chart.Name (list "aviary" "zookeeper"))) }}
{{- $namespace := include "aviary.namespace" . }}
{{- $sets := lookup "apps/v1" "StatefulSet" $namespace "" }}
{{- if not $sets }}
{{- fail (printf "\n\n- with the alias %[1]s and without a cluster, set nameOverride. To keep the volumes of an earlier release of Aviary's chart: zookeeper. Otherwise: %[1]s" .Chart.Name) }}
{{- end }}
{{- $names := list }}
{{- $taken := list }}
{{- range concat ($sets.items | default list) ((lookup "v1" "PersistentVolumeClaim" $namespace "").items | default list) }}
{{- $labels := .metadata.labels | default dict }}
{{- if eq (get $labels "app.kubernetes.io/instance") $.Release.Name }}
{{- $name := get $labels "app.kubernetes.io/name" }}
{{- $names = append $names $name }}
{{- if not (has (get (.metadata.annotations | default dict) "aviary/alias") (list "" $.Chart.Name)) }}{{ $taken = append $taken $name }}{{ end }}
{{- end }}
{{- end }}
{{- $_ := set $v "nameOverride" (ternary "zookeeper" .Chart.Name (and (has "zookeeper" $names) (not (has "zookeeper" $taken)) (not (has .Chart.Name $names)))) }}
{{- end }}
{{- $v.nameOverride | default "zookeeper" | trunc 63 | trimSuffix "-" }}
{{- end }}

{{- define "aviary.fullname" -}}
{{- $name := include "aviary.name" . }}
{{- $joined := ternary .Release.Name (printf "%s-%s" .Release.Name $name) (contains $name .Release.Name) }}
{{- .Values.fullnameOverride | default $joined | trunc 63 | trimSuffix "-" }}
{{- end }}

{{- define "aviary.namespace" -}}
{{ .Values.namespaceOverride | default .Release.Namespace }}
{{- end }}

{{- define "aviary.headless" -}}
{{ printf "%s-%s" (include "aviary.fullname" .) (.Values.service.headless.servicenameOverride | default "headless") | trunc 63 | trimSuffix "-" }}
{{- end }}

{{- define "aviary.serviceAccount" -}}
{{ .Values.serviceAccount.name | default (ternary (include "aviary.fullname" .) "default" .Values.serviceAccount.create) }}
{{- end }}

{{- define "aviary.adminSecret" -}}
{{ tpl .Values.admin.existingSecret . | default (printf "%s-operator" (include "aviary.fullname" .)) }}
{{- end }}

{{/* (list $ VALUE): a value as YAML, with its templates filled in. */}}
{{- define "aviary.render" -}}
{{- $value := last . }}
{{- tpl (kindIs "string" $value | ternary $value (toYaml $value)) (first .) }}
{{- end }}

{{/* (list $ COMPONENT): the labels that select the pods of a component. */}}
{{- define "aviary.selector" -}}
{{- $root := first . -}}
app.kubernetes.io/name: {{ include "aviary.name" $root | quote }}
app.kubernetes.io/instance: {{ $root.Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* (list $ MAP…): the maps as one; an earlier one wins. */}}
{{- define "aviary.merged" -}}
{{- $all := dict }}
{{- range rest . }}{{ if . }}{{ $all = merge $all (include "aviary.render" (list (first $) .) | fromYaml) }}{{ end }}{{ end }}
{{- toYaml $all }}
{{- end }}

{{/* (dict "root" $ …): the metadata of an object. Further keys: name, suffix, component, namespace, labels, annotations. */}}
{{- define "aviary.metadata" -}}
{{- $selector := include "aviary.selector" (list .root (.component | default "zookeeper")) -}}
name: {{ .name | default (print (include "aviary.fullname" .root) (.suffix | default "")) }}
namespace: {{ .namespace | default (include "aviary.namespace" .root) | quote }}
labels:
  {{- include "aviary.merged" (list .root $selector .labels .root.Values.commonLabels (dict "app.kubernetes.io/managed-by" .root.Release.Service)) | nindent 2 }}
{{- if or .annotations .root.Values.commonAnnotations }}
annotations: {{- include "aviary.merged" (list .root .annotations .root.Values.commonAnnotations) | nindent 2 }}
{{- end }}
{{- end }}

{{/* The annotations of an object that Helm, Argo CD and Flux must not delete. */}}
{{- define "aviary.kept" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Prune=false,Delete=false
kustomize.toolkit.fluxcd.io/prune: disabled
{{- end }}
