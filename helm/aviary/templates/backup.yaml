{{- with .Values.backup }}{{ if .enabled }}
{{- $name := printf "%s-backup" (include "aviary.fullname" $) }}
{{- $selector := include "aviary.selector" (list $ "backup") }}
{{- $hasTLS := $.Values.tls.quorum.enabled }}
{{- $server := printf "%s:%v" (include "aviary.fullname" $) $.Values.service.ports.client }}
{{- if $.Values.service.disableBaseClientPort }}{{ $server = printf "%s:%v" (include "aviary.headless" $) $.Values.containerPorts.client }}{{ end }}
{{- $config := "" }}
{{- range $key, $value := include "aviary.config" $ | fromYaml }}
{{- if or (hasPrefix "ssl.quorum." $key) (hasPrefix "sslQuorum" $key) (hasPrefix "jute." $key) (has $key (list "tickTime" "initLimit" "syncLimit")) }}
{{- $config = printf "%s%s=%s\n" $config $key $value }}
{{- end }}
{{- end }}
{{- $isAuto := and $.Values.tls.auto (ne (toString $.Values.tls.stage) "accepted") }}
{{- $stores := "%[1]s.keyStore.location=/run/aviary/tls/backup.pem\n%[1]s.trustStore.location=/run/aviary/tls/ca.pem\n" }}
{{- if $isAuto }}{{ $config = print $config "sslQuorum=true\n" (printf $stores "ssl.quorum") }}{{ end }}
{{- if not .existingClaim }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {{- include "aviary.metadata" (dict "root" $ "name" $name "component" "backup" "annotations" (include "aviary.kept" $)) | nindent 2 }}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: {{ .size }}}}
  {{- with include "aviary.storageClass" (list $ .storageClass) }}
  {{ . }}
  {{- end }}
---
{{- end }}
# The servers fetch the state of the backup here, for their metrics.
apiVersion: v1
kind: Service
metadata: {{- include "aviary.metadata" (dict "root" $ "name" $name "component" "backup") | nindent 2 }}
spec:
  publishNotReadyAddresses: true
  selector: {{- $selector | nindent 4 }}
  ports: [{name: http-state, port: 8080}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "aviary.metadata" (dict "root" $ "name" $name "component" "backup") | nindent 2 }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- include "aviary.merged" (list $ $selector .podLabels $.Values.commonLabels) | nindent 8 }}
      annotations:
        {{- with .podAnnotations }}
        {{- include "aviary.render" (list $ .) | nindent 8 }}
        {{- end }}
        # What the backup must share with the servers. As an annotation, a change of it restarts the pod.
        aviary/config: {{ quote $config }}
        {{- if $isAuto }}
        aviary/client: {{ print "zookeeper.client.secure=true\n" (printf $stores "zookeeper.ssl") | quote }}
        {{- end }}
    spec:
      # For a cloud's role. Without the token, the pod has none of the account's rights in Kubernetes.
      serviceAccountName: {{ include "aviary.serviceAccount" $ }}
      automountServiceAccountToken: false
      {{- include "aviary.podSettings" $ | nindent 6 }}
      {{- if .remote }}
      # The last object is complete only when its upload has finished.
      terminationGracePeriodSeconds: 120
      initContainers: {{- include "aviary.rcloneContainer" $ | nindent 8 }}
      {{- end }}
      containers:
        - name: backup
          {{- include "aviary.containerSettings" (list $ .resources) | nindent 10 }}
          # The pod runs on while the ensemble is down: that is when a recovery needs its files.
          args:
            - sh
            - -c
            - |
              mkdir -p /backup/state && httpd -p 8080 -h /backup/state
              rm -f /backup/writable
              trap 'kill $!; wait; exit' TERM
              while :; do
                aviary backup /backup/zookeeper --keep={{ .keep }} --trial={{ .trial | default "1h" }} --server={{ $server }} \
                  {{- if .remote }}
                  --rotate={{ .rotate | default "5m" }} --command='
                    folder=`cat /run/aviary/record/identity 2>/dev/null || echo {{ include "aviary.namespace" $ }}.{{ include "aviary.fullname" $ }}`
                    store() { /run/aviary/tools/rclone --config /run/aviary/rclone/rclone.conf rcat -- "$REMOTE/$folder/$AVIARY_BACKUP_START.$1"; }
                    # A role for one bucket may not create buckets. So rclone tries that only after an upload has failed.
                    export RCLONE_S3_NO_CHECK_BUCKET=true
                    test -e /backup/writable || echo test | store test || (RCLONE_S3_NO_CHECK_BUCKET=false; echo test | store test) || exit
                    touch /backup/writable
                    store tar || { rm /backup/writable; exit 1; }' \
                  {{- end }}
                  --config=/run/aviary/config/zoo.cfg --credential=/run/aviary/admin/credential &
                wait
                sleep 5 &
                wait
              done
          env:
            - {name: AVIARY_HOME, value: /backup/home}
            - {name: AVIARY_BACKUP_NOTE, value: /backup/state/aviary-backup}
            {{- with .remote }}
            - {name: REMOTE, value: {{ trimSuffix "/" . | replace "$" "$$" | quote }}}
            - {name: TMPDIR, value: /backup}
            # Also an idle tree needs a new object now and then, because a lifecycle rule deletes the old ones.
            - {name: AVIARY_BACKUP_IDLE_SECONDS, value: "21600"}
            {{- range include "aviary.render" (list $ $.Values.extraEnvVars) | fromYamlArray }}
            {{- if not (regexMatch "^(ZOO|AVIARY_|REMOTE$|TMPDIR$)|JVMFLAGS$" .name | or (.valueFrom).resourceFieldRef) }}
            - {{ toJson . }}
            {{- end }}
            {{- end }}
            {{- end }}
            {{- if $isAuto }}
            - {name: AVIARY_CLIENT_CONFIGURATION, value: /run/aviary/tls/client.properties}
            {{- end }}
          {{- if and .remote (or $.Values.extraEnvVarsCM $.Values.extraEnvVarsSecret) }}
          envFrom:
            {{- with $.Values.extraEnvVarsCM }}
            - configMapRef: {name: {{ tpl . $ | quote }}}
            {{- end }}
            {{- with $.Values.extraEnvVarsSecret }}
            - secretRef: {name: {{ tpl . $ | quote }}}
            {{- end }}
          {{- end }}
          # Ready: it has all changes but those of the last ten seconds, and the last upload has worked.
          readinessProbe:
            exec: {command: [sh, -c, "{{ if .remote }}test -e /backup/writable && {{ end }}aviary backup --status /backup/zookeeper"]}
            periodSeconds: 10
            timeoutSeconds: 15
          volumeMounts:
            - {name: backup, mountPath: /backup}
            {{- if .remote }}
            {{- include "aviary.rcloneMounts" $ | nindent 12 }}
            - {name: record, mountPath: /run/aviary/record, readOnly: true}
            {{- end }}
            - {name: config, mountPath: /run/aviary/config, readOnly: true}
            - {name: admin, mountPath: /run/aviary/admin, readOnly: true}
            {{- if $hasTLS }}
            - {name: tls-quorum, mountPath: /run/aviary/tls-quorum, readOnly: true}
            {{- end }}
            {{- if $isAuto }}
            - {name: tls-own, mountPath: /run/aviary/tls, readOnly: true}
            {{- end }}
      volumes:
        {{- if .remote }}
        {{- include "aviary.rcloneVolumes" $ | nindent 8 }}
        # Each ensemble has a folder of its own. The key `members` lets the pod wait until the ensemble is founded.
        - name: record
          projected:
            sources:
              - configMap: {name: {{ include "aviary.fullname" $ }}-ensemble, items: [{key: members, path: members}]}
              - configMap: {name: {{ include "aviary.fullname" $ }}-ensemble, items: [{key: identity, path: identity}], optional: true}
        {{- end }}
        - {name: backup, persistentVolumeClaim: {claimName: {{ .existingClaim | default $name | quote }}}}
        - name: config
          projected:
            sources:
              - downwardAPI: {items: [{path: zoo.cfg, fieldRef: {fieldPath: "metadata.annotations['aviary/config']"}}]}
              {{- if include "aviary.hasSecret" $ }}
              # It stays empty until a server's pod has this release.
              - secret: {name: {{ include "aviary.fullname" $ }}-servers, items: [{key: secret, path: aviary.secret}], optional: true}
              {{- end }}
        - {name: admin, secret: {secretName: {{ include "aviary.adminSecret" $ | quote }}, items: [{key: credential, path: credential}]}}
        {{- if $isAuto }}
        # The servers' pods issue and renew this certificate. The backup does not get the key of the CA.
        - name: tls-own
          projected:
            sources:
              - secret: {name: {{ include "aviary.fullname" $ }}-ca, items: [{key: backup.pem, path: backup.pem}, {key: ca.pem, path: ca.pem}]}
              - downwardAPI: {items: [{path: client.properties, fieldRef: {fieldPath: "metadata.annotations['aviary/client']"}}]}
        {{- end }}
        {{- if $hasTLS }}
        {{- include "aviary.tlsVolume" (list $ "quorum") | nindent 8 }}
        {{- end }}
{{- end }}{{ end }}
