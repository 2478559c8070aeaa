{{- with .Values.metrics }}{{ if .enabled }}
{{- $name := include "aviary.fullname" $ }}
{{- $namespace := include "aviary.namespace" $ }}
{{- $scrape := dict "prometheus.io/scrape" "true" "prometheus.io/port" (toString .service.port) "prometheus.io/path" "/metrics" }}
apiVersion: v1
kind: Service
metadata: {{- include "aviary.metadata" (dict "root" $ "suffix" "-metrics" "component" "metrics" "labels" .serviceMonitor.selector "annotations" (merge dict .service.annotations $scrape)) | nindent 2 }}
spec:
  type: {{ .service.type }}
  # A server without a quorum has the most to tell.
  publishNotReadyAddresses: true
  selector: {{- include "aviary.selector" (list $ "zookeeper") | nindent 4 }}
  ports:
    - {name: http-metrics, port: {{ .service.port }}, targetPort: metrics}
{{- with .serviceMonitor }}{{ if .enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- include "aviary.metadata" (dict "root" $ "component" "metrics" "namespace" .namespace "labels" .additionalLabels) | nindent 2 }}
spec:
  namespaceSelector: {matchNames: [{{ quote $namespace }}]}
  selector:
    matchLabels: {{- include "aviary.merged" (list $ (include "aviary.selector" (list $ "metrics")) .selector) | nindent 6 }}
  {{- with .jobLabel }}
  jobLabel: {{ quote . }}
  {{- end }}
  endpoints:
    - port: http-metrics
      path: /metrics
      {{- range $key, $value := pick . "interval" "scrapeTimeout" "honorLabels" "relabelings" "metricRelabelings" }}
      {{- with $value }}
      {{ $key }}: {{- include "aviary.render" (list $ .) | nindent 8 }}
      {{- end }}
      {{- end }}
{{- end }}{{ end }}
{{- with .prometheusRule }}{{ if .enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "aviary.metadata" (dict "root" $ "component" "metrics" "namespace" .namespace "labels" .additionalLabels) | nindent 2 }}
spec:
  {{- if .rules }}
  groups:
    - name: {{ $name }}
      rules: {{- toYaml .rules | nindent 8 }}
  {{- else }}
  {{- /* Prometheus names the job after the service, unless there is a jobLabel. */}}
  {{- $label := ternary "job" "service" (empty $.Values.metrics.serviceMonitor.jobLabel) }}
  {{- $.Files.Get "files/alerts.yml" | replace `job="zookeeper"` (printf `%s="%s-metrics", namespace="%s"` $label $name $namespace) | fromYaml | toYaml | nindent 2 }}
  {{- end }}
{{- end }}{{ end }}
{{- end }}{{ end }}
