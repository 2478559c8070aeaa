internal import Specs

/// The stateful set of an ensemble: the pods, their probes and their volumes.
struct KubernetesStatefulSet {
    var name: String
    var labels: String
    var image: String
    var count: Int
    /// The words of ZOO_SERVERS, one a line.
    var members: String
    /// Further variables, one a line.
    var environment: String
    /// The ports of every pod.
    var ports: Ports
    /// The files from a secret: the paths to mount them at, and their names in the secret.
    var files: [(path: String, name: String)]

    private var furtherPorts: String {
        [("client-tls", ports.secureClient), ("metrics", ports.metrics)].map { name, port in
            port.map { "            - {name: \(name), containerPort: \($0)}\n" } ?? ""
        }.joined()
    }

    /// The mounts of the files.
    ///
    /// Each file has its own, because its folder can contain other files of the image.
    private var mounts: String {
        files.map { file in
            "            - {name: tls, mountPath: \(RenderText.quoted(file.path)), "
                + "subPath: \(RenderText.quoted(file.name)), readOnly: true}\n"
        }.joined()
    }

    private var volume: String {
        files.isEmpty ? "" : "        - {name: tls, secret: {secretName: \(name)-tls}}\n"
    }

    var text: String {
        """
        apiVersion: apps/v1
        kind: StatefulSet
        metadata:
          name: \(name)
          labels: \(labels)
        spec:
          serviceName: \(name)-servers
          replicas: \(count)
          # Start all pods at once, because none is ready before there is a quorum.
          podManagementPolicy: Parallel
          selector:
            matchLabels: \(labels)
          template:
            metadata:
              labels: \(labels)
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
                        labelSelector: {matchLabels: \(labels)}
              containers:
                - name: server
                  image: \(RenderText.quoted(image))
                  ports:
                    - {name: client, containerPort: 2181}
                    - {name: quorum, containerPort: 2888}
                    - {name: election, containerPort: 3888}
        \(furtherPorts)          env:
                    - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
                    - name: ZOO_SERVERS
                      value: >-
        \(members)            # A pod that is not in the list joins without a vote, until \(name)-members makes it a member.
                    - {name: AVIARY_JOIN, value: "$(POD_NAME).\(name)-servers:2888:3888;2181"}
                    - name: ZOO_CFG_aviary_serverCount
                      valueFrom: {configMapKeyRef: {name: \(name)-servers, key: count}}
                    - {name: ZOO_CFG_reconfigEnabled, value: "true"}
                    - {name: ZOO_STANDALONE_ENABLED, value: "false"}
                    - name: ZOO_CFG_DigestAuthenticationProvider_superDigest
                      valueFrom: {secretKeyRef: {name: \(name)-operator, key: digest}}
                    - {name: ZOO_DATA_LOG_DIR, value: /data}
        \(environment)          # A server answers after it has read its data. It has an hour for that.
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
        \(mounts)      volumes:
                - {name: conf, emptyDir: {}}
        \(volume)  volumeClaimTemplates:
            - metadata:
                name: data
              spec:
                accessModes: [ReadWriteOnce]
                resources: {requests: {storage: 10Gi}}

        """
    }
}
