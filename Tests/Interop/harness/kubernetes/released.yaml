# The ensemble zk, 3 servers, made by 'aviary render kubernetes'.
# 'kubectl apply -f FILE' starts it; within the namespace clients connect to zk:2181.
#
# The nodes of the cluster must be able to pull the image. Build it, push it to your registry, and render
# again with '--image REGISTRY/aviary:old':
#   docker build -f docker/Dockerfile -t REGISTRY/aviary:old . && docker push REGISTRY/aviary:old
#
# To grow the ensemble, render a spec of more servers with '--first 3' and '--credential FILE' (the
# line user:password below), and apply the new file. New pods join without a vote, and the pod
# zk-members makes them members when they are up to date.
# To shrink it, render and then change the members first, so that no pod with a vote is deleted:
#   kubectl apply -f FILE -l 'app.kubernetes.io/component=members'
#   kubectl rollout status deployment/zk-members --timeout=15m && kubectl apply -f FILE
---
# The names of the pods. Pods that are not ready have names, too, or no quorum could form.
apiVersion: v1
kind: Service
metadata:
  name: zk-servers
  labels: {app.kubernetes.io/name: zookeeper, app.kubernetes.io/instance: zk}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: zookeeper, app.kubernetes.io/instance: zk}
  ports:
    - {name: client, port: 2181}
    - {name: quorum, port: 2888}
    - {name: election, port: 3888}
---
# The address for clients. It leads to the servers in the quorum.
apiVersion: v1
kind: Service
metadata:
  name: zk
  labels: {app.kubernetes.io/name: zookeeper, app.kubernetes.io/instance: zk}
spec:
  selector: {app.kubernetes.io/name: zookeeper, app.kubernetes.io/instance: zk}
  ports:
    - {name: client, port: 2181}
---
# At most one server stops when nodes are drained.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: zk
  labels: {app.kubernetes.io/name: zookeeper, app.kubernetes.io/instance: zk}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: zookeeper, app.kubernetes.io/instance: zk}
---
# The login that may change the members: zk-members has the password, the servers have its digest.
apiVersion: v1
kind: Secret
metadata:
  name: zk-operator
  labels: {app.kubernetes.io/name: zookeeper, app.kubernetes.io/instance: zk}
type: Opaque
stringData:
  credential: "super:secret"
  digest: "super:lK75jTNcA+U9vtVEw5vB51mj/w4="
---
# Pods with empty volumes found a new ensemble only if so many pods run, and none of them has data.
apiVersion: v1
kind: ConfigMap
metadata:
  name: zk-servers
  labels: {app.kubernetes.io/name: zookeeper, app.kubernetes.io/instance: zk}
data:
  count: "3"
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zk
  labels: {app.kubernetes.io/name: zookeeper, app.kubernetes.io/instance: zk}
spec:
  serviceName: zk-servers
  replicas: 3
  # Start all pods at once, because none is ready before there is a quorum.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: zookeeper, app.kubernetes.io/instance: zk}
  template:
    metadata:
      labels: {app.kubernetes.io/name: zookeeper, app.kubernetes.io/instance: zk}
    spec:
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, seccompProfile: {type: RuntimeDefault}}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app.kubernetes.io/name: zookeeper, app.kubernetes.io/instance: zk}}
      containers:
        - name: server
          image: "aviary:old"
          ports:
            - {name: client, containerPort: 2181}
            - {name: quorum, containerPort: 2888}
            - {name: election, containerPort: 3888}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - name: ZOO_SERVERS
              value: >-
                server.1=zk-0.zk-servers:2888:3888:participant;2181
                server.2=zk-1.zk-servers:2888:3888:participant;2181
                server.3=zk-2.zk-servers:2888:3888:participant;2181
            # A pod that is not in the list joins without a vote, until zk-members makes it a member.
            - {name: AVIARY_JOIN, value: "$(POD_NAME).zk-servers:2888:3888;2181"}
            - name: ZOO_CFG_aviary_serverCount
              valueFrom: {configMapKeyRef: {name: zk-servers, key: count}}
            - {name: ZOO_CFG_reconfigEnabled, value: "true"}
            - {name: ZOO_STANDALONE_ENABLED, value: "false"}
            - name: ZOO_CFG_DigestAuthenticationProvider_superDigest
              valueFrom: {secretKeyRef: {name: zk-operator, key: digest}}
            - {name: ZOO_DATA_LOG_DIR, value: /data}
            - {name: ZOO_INIT_LIMIT, value: "10"}
            - {name: ZOO_SYNC_LIMIT, value: "5"}
            - {name: ZOO_4LW_COMMANDS_WHITELIST, value: "srvr,ruok,mntr,isro,envi,conf,stat,dirs,wchs"}
          # A server answers after it has read its data. It has an hour for that.
          startupProbe:
            exec: {command: [aviary, health, --live]}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 1800
          # Alive: it makes progress, with or without a quorum. Ready: up to date and in a quorum.
          livenessProbe:
            exec: {command: [aviary, health, --live]}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            exec: {command: [aviary, health, --ready]}
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: conf, mountPath: /conf}
      volumes:
        - {name: conf, emptyDir: {}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
---
# Makes the members match the annotation 'spec' each time it changes. The pod is ready when they match.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: zk-members
  labels: {app.kubernetes.io/name: zookeeper-members, app.kubernetes.io/instance: zk, app.kubernetes.io/component: members}
spec:
  replicas: 1
  # Two pods at once would make conflicting changes.
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: zookeeper-members, app.kubernetes.io/instance: zk, app.kubernetes.io/component: members}
  template:
    metadata:
      labels: {app.kubernetes.io/name: zookeeper-members, app.kubernetes.io/instance: zk, app.kubernetes.io/component: members}
      annotations:
        spec: |
          version: 1
          ensemble: zk
          runtime: external
          servers:
            - {id: 1, host: zk-0.zk-servers, ports: {client: 2181, quorum: 2888, election: 3888}}
            - {id: 2, host: zk-1.zk-servers, ports: {client: 2181, quorum: 2888, election: 3888}}
            - {id: 3, host: zk-2.zk-servers, ports: {client: 2181, quorum: 2888, election: 3888}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, seccompProfile: {type: RuntimeDefault}}
      initContainers:
        - name: apply
          image: "aviary:old"
          args: [apply, /spec/zk.yaml, --credential, /operator/credential, --timeout, "300"]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: spec, mountPath: /spec, readOnly: true}
            - {name: operator, mountPath: /operator, readOnly: true}
      containers:
        # This container only waits, because the pod of a deployment must not end.
        - name: done
          image: "aviary:old"
          args: [sh, -c, "trap 'exit 0' TERM; while :; do sleep 3600 & wait; done"]
          resources: {requests: {cpu: 1m, memory: 4Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
      volumes:
        - name: spec
          downwardAPI: {items: [{path: zk.yaml, fieldRef: {fieldPath: "metadata.annotations['spec']"}}]}
        - {name: operator, secret: {secretName: zk-operator, items: [{key: credential, path: credential}]}}

