{{- $v := .Values }}
{{- $selector := include "aviary.selector" (list . "zookeeper") }}
{{- $claims := dict "data" $v.persistence }}
{{- if $v.dataLogDir }}{{ $_ := set $claims "data-log" $v.persistence.dataLogDir }}{{ end }}
{{- $fetches := and ($v.restore).from (not (hasPrefix "/" $v.restore.from)) }}
{{- $sources := include "aviary.variableSources" . | trim }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "aviary.metadata" (dict "root" . "annotations" (include "aviary.wishes" .)) | nindent 2 }}
spec:
  replicas: {{ $v.replicaCount }}
  serviceName: {{ include "aviary.headless" . }}
  # No pod is ready before there is a quorum, so all must start at once.
  podManagementPolicy: Parallel
  updateStrategy: {{- toYaml $v.updateStrategy | nindent 4 }}
  {{- range $key, $value := pick $v "minReadySeconds" "revisionHistoryLimit" }}
  {{ $key }}: {{ int $value }}
  {{- end }}
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- include "aviary.merged" (list . $selector $v.podLabels $v.commonLabels) | nindent 8 }}
      {{- /* A server reads passwords at its start, so a new one in the values must restart the pods. */}}
      {{- $passwords := list $v.auth.client.serverPasswords $v.auth.quorum.learnerPassword $v.auth.quorum.serverPasswords | compact }}
      {{- $checksum := ternary dict (dict "checksum/passwords" (toJson $passwords | sha256sum)) (empty $passwords) }}
      annotations: {{- include "aviary.merged" (list . $checksum $v.podAnnotations) | nindent 8 }}
    spec:
      serviceAccountName: {{ include "aviary.serviceAccount" . }}
      automountServiceAccountToken: true
      terminationGracePeriodSeconds: {{ $v.terminationGracePeriodSeconds | default (ternary 300 120 (empty $v.sidecars)) | int }}
      {{- include "aviary.podSettings" . | nindent 6 }}
      {{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (fromYaml $selector)) }}
      {{- if $v.affinity }}
      affinity: {{- include "aviary.render" (list . $v.affinity) | nindent 8 }}
      {{- else if eq $v.podAntiAffinityPreset "hard" }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution: {{- list $apart | toYaml | nindent 12 }}
      {{- else if $v.podAntiAffinityPreset }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution: {{- list (dict "weight" 100 "podAffinityTerm" $apart) | toYaml | nindent 12 }}
      {{- end }}
      topologySpreadConstraints:
        {{- if $v.topologySpreadConstraints }}
        {{- include "aviary.render" (list . $v.topologySpreadConstraints) | nindent 8 }}
        {{- else }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- $selector | nindent 14 }}
        {{- end }}
      {{- if or $v.initContainers $fetches }}
      initContainers:
        {{- with $v.initContainers }}
        {{- include "aviary.render" (list $ .) | nindent 8 }}
        {{- end }}
        {{- if $fetches }}
        {{- include "aviary.rcloneContainer" . | nindent 8 }}
        {{- end }}
      {{- end }}
      containers:
        - name: zookeeper
          {{- include "aviary.containerSettings" (list . $v.resources) | nindent 10 }}
          env: {{- include "aviary.environment" . | nindent 12 }}
          {{- if or $v.extraEnvVarsCM $v.extraEnvVarsSecret (include "aviary.live" .) }}
          envFrom:
            {{- with $v.extraEnvVarsCM }}
            - configMapRef: {name: {{ tpl . $ | quote }}}
            {{- end }}
            {{- with $v.extraEnvVarsSecret }}
            - secretRef: {name: {{ tpl . $ | quote }}}
            {{- end }}
            {{- if include "aviary.live" . }}
            - configMapRef: {name: {{ include "aviary.fullname" . }}-settings}
            {{- end }}
          {{- end }}
          ports:
            - {name: client, containerPort: {{ $v.containerPorts.client }}}
            - {name: follower, containerPort: {{ $v.containerPorts.follower }}}
            - {name: election, containerPort: {{ $v.containerPorts.election }}}
            - {name: http-admin, containerPort: {{ $v.containerPorts.adminServer }}}
            {{- if $v.tls.client.enabled }}
            - {name: client-tls, containerPort: {{ $v.containerPorts.tls }}}
            {{- end }}
            {{- if $v.metrics.enabled }}
            - {name: metrics, containerPort: {{ $v.metrics.containerPort | default $v.containerPorts.metrics }}}
            {{- end }}
          # A server answers after it has read its data. It has an hour for that.
          startupProbe: {httpGet: {path: /livez, port: http-admin}, periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 3600}
          # Alive: it makes progress, with or without a quorum. Ready: it is a member, and up to date.
          livenessProbe: {httpGet: {path: /livez, port: http-admin}, periodSeconds: 10, timeoutSeconds: 6, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: http-admin}, periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 2}
          volumeMounts:
            - {name: data, mountPath: /bitnami/zookeeper}
            {{- with $v.dataLogDir }}
            - {name: data-log, mountPath: {{ quote . }}}
            {{- end }}
            - {name: admin, mountPath: /run/aviary/admin, readOnly: true}
            {{- if $sources }}
            - {name: aviary-variables, mountPath: /run/aviary/variables, readOnly: true}
            {{- end }}
            {{- if $v.tls.auto }}
            - {name: tls-ca, mountPath: /run/aviary/ca, readOnly: true}
            - {name: tls-own, mountPath: /run/aviary/tls}
            {{- end }}
            {{- range $kind := list "client" "quorum" }}
            {{- if (get $v.tls $kind).enabled }}
            - {name: tls-{{ $kind }}, mountPath: /run/aviary/tls-{{ $kind }}, readOnly: true}
            {{- end }}
            {{- end }}
            {{- if $fetches }}
            {{- include "aviary.rcloneMounts" . | nindent 12 }}
            {{- end }}
            {{- with $v.extraVolumeMounts }}
            {{- include "aviary.render" (list $ .) | nindent 12 }}
            {{- end }}
        {{- with $v.sidecars }}
        {{- include "aviary.render" (list $ .) | nindent 8 }}
        {{- end }}
      volumes:
        - name: admin
          secret:
            secretName: {{ include "aviary.adminSecret" . | quote }}
            items: [{key: credential, path: credential}]
            optional: {{ empty $v.admin.existingSecret }}
        {{- with $sources }}
        - name: aviary-variables
          projected:
            sources: {{- nindent 14 . }}
        {{- end }}
        {{- if $v.tls.auto }}
        - {name: tls-ca, secret: {secretName: {{ include "aviary.fullname" . }}-ca, optional: true}}
        - {name: tls-own, emptyDir: {medium: Memory}}
        {{- end }}
        {{- range $kind := list "client" "quorum" }}
        {{- if (get $v.tls $kind).enabled }}
        {{- include "aviary.tlsVolume" (list $ $kind) | nindent 8 }}
        {{- end }}
        {{- end }}
        {{- if not $v.persistence.enabled }}
        {{- range $name, $_ := $claims }}
        - {name: {{ $name }}, emptyDir: {}}
        {{- end }}
        {{- end }}
        {{- if $fetches }}
        {{- include "aviary.rcloneVolumes" . | nindent 8 }}
        {{- end }}
        {{- with $v.extraVolumes }}
        {{- include "aviary.render" (list $ .) | nindent 8 }}
        {{- end }}
  {{- if $v.persistence.enabled }}
  volumeClaimTemplates:
    {{- range $name, $claim := $claims }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: {{ $name }}
        {{- range $key := list "labels" "annotations" }}
        {{- with get $v.persistence $key }}
        {{ $key }}: {{- include "aviary.render" (list $ .) | nindent 10 }}
        {{- end }}
        {{- end }}
      spec:
        accessModes: {{ toJson $v.persistence.accessModes }}
        resources: {requests: {storage: {{ $claim.size }}}}
        {{- with include "aviary.storageClass" (list $ $v.persistence.storageClass) }}
        {{ . }}
        {{- end }}
        {{- with $claim.selector }}
        selector: {{- include "aviary.render" (list $ .) | nindent 10 }}
        {{- end }}
    {{- end }}
  {{- end }}
