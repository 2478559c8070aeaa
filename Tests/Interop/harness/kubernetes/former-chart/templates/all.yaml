{{- $name := printf "%s-zookeeper" .Release.Name }}
{{- $labels := dict "app.kubernetes.io/name" "zookeeper" "app.kubernetes.io/instance" .Release.Name "app.kubernetes.io/component" "zookeeper" | toJson }}
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}}
spec:
  selector: {{ $labels }}
  ports: [{name: tcp-client, port: 2181, targetPort: client}]
---
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}-headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ $labels }}
  ports:
    - {name: tcp-client, port: 2181, targetPort: client}
    - {name: tcp-follower, port: 2888, targetPort: follower}
    - {name: tcp-election, port: 3888, targetPort: election}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}}
spec:
  replicas: {{ .Values.replicaCount }}
  serviceName: {{ $name }}-headless
  podManagementPolicy: Parallel
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata: {labels: {{ $labels }}}
    spec:
      securityContext: {fsGroup: 1001}
      containers:
        - name: zookeeper
          image: apache:1
          securityContext:
            runAsUser: 1001
            runAsGroup: 1001
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          resources: {requests: {cpu: 250m}}
          command:
            - /bin/sh
            - -ec
            - |
              data=/bitnami/zookeeper/data
              mkdir -p $data
              echo $((${HOSTNAME##*-} + 1)) >$data/myid
              cat >/tmp/zoo.cfg <<END
              tickTime=2000
              initLimit=10
              syncLimit=5
              dataDir=$data
              clientPort=2181
              admin.enableServer=false
              4lw.commands.whitelist=srvr, mntr, ruok
              {{- if gt (int .Values.replicaCount) 1 }}
              electionPortBindRetry=0
              {{- range until (int .Values.replicaCount) }}
              server.{{ add1 . }}={{ $name }}-{{ . }}.{{ $name }}-headless.{{ $.Release.Namespace }}.svc.cluster.local:2888:3888;2181
              {{- end }}
              {{- end }}
              END
              exec /jvm/bin/java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp '/zookeeper/*' \
                org.apache.zookeeper.server.quorum.QuorumPeerMain /tmp/zoo.cfg
          ports:
            - {name: client, containerPort: 2181}
            - {name: follower, containerPort: 2888}
            - {name: election, containerPort: 3888}
          readinessProbe: {exec: {command: [/bin/sh, -c, "echo ruok | nc localhost 2181 | grep imok"]}, periodSeconds: 2, timeoutSeconds: 5}
          volumeMounts: [{name: data, mountPath: /bitnami/zookeeper}]
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 8Gi}}
