internal import Specs

/// The stateful set of an ensemble: the pods, their probes and their volumes.
struct KubernetesStatefulSet {
    var name: String
    var labels: String
    var image: String
    var count: Int
    /// The lines of the members, if some are observers or have groups.
    var roles: [String]
    /// Further variables, one a line.
    var environment: String
    /// The ports of every pod.
    var ports: Ports
    /// The port of `/livez` and `/readyz`; nil if the spec closes it.
    var probePort: Int?
    /// Whether a Secret has files that keys name.
    var hasFiles: Bool

    /// The folder of these files.
    static let files = "/run/aviary/files"

    private var furtherPorts: String {
        [("client-tls", ports.secureClient), ("metrics", ports.metrics)].map { name, port in
            port.map { "            - {name: \(name), containerPort: \($0)}\n" } ?? ""
        }.joined()
    }

    private var mounts: String {
        hasFiles
            ? "            - {name: tls, mountPath: \(KubernetesStatefulSet.files), readOnly: true}\n"
            : ""
    }

    private var volume: String {
        hasFiles ? "        - {name: tls, secret: {secretName: \(name)-tls}}\n" : ""
    }

    /// The roles are not in the template of the pods, because a change of that restarts all servers.
    private var annotations: String {
        let members = "    aviary/members: |\n" + roles.map { "      \($0)\n" }.joined()
        return "  annotations:\n    aviary/secret: \(name)-servers\n"
            + (roles.isEmpty ? "" : members)
    }

    private func probe(_ kind: String) -> String {
        probePort.map { "httpGet: {path: /\(kind)z, port: \($0)}" }
            ?? "exec: {command: [aviary, health, --\(kind)]}"
    }

    var text: String {
        """
        apiVersion: apps/v1
        kind: StatefulSet
        metadata:
          name: \(name)
          labels: \(labels)
        \(annotations)spec:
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
              # A pod exits within seconds, unless the quorum needs it.
              terminationGracePeriodSeconds: 300
              serviceAccountName: \(name)
              enableServiceLinks: false
              securityContext: {runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, seccompProfile: {type: RuntimeDefault}}
              affinity:
                podAntiAffinity:
                  preferredDuringSchedulingIgnoredDuringExecution:
                    - weight: 100
                      podAffinityTerm:
                        topologyKey: kubernetes.io/hostname
                        labelSelector: {matchLabels: \(labels)}
              topologySpreadConstraints:
                - topologyKey: topology.kubernetes.io/zone
                  maxSkew: 1
                  whenUnsatisfiable: ScheduleAnyway
                  labelSelector: {matchLabels: \(labels)}
              containers:
                - name: server
                  image: \(RenderText.quoted(image))
                  resources: {requests: {cpu: 100m, memory: 128Mi}}
                  ports:
                    - {name: client, containerPort: 2181}
                    - {name: quorum, containerPort: 2888}
                    - {name: election, containerPort: 3888}
        \(furtherPorts)          env:
                    - {name: AVIARY_STATEFUL_SET, value: "\(name)"}
                    - {name: AVIARY_POD_ADDRESS, value: "\(name)-servers:2888:3888;2181"}
                    - {name: AVIARY_CREDENTIAL, value: /run/aviary/admin/credential}
                    - {name: ZOO_DATA_LOG_DIR, value: /data}
        \(environment)          # A server answers after it has read its data. It has an hour for that.
                  startupProbe: {\(probe("live")), periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 3600}
                  # Alive: it makes progress, with or without a quorum. Ready: it is a member, and up to date.
                  livenessProbe: {\(probe("live")), periodSeconds: 10, timeoutSeconds: 6, failureThreshold: 6}
                  readinessProbe: {\(probe("ready")), periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 2}
                  securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
                  volumeMounts:
                    - {name: data, mountPath: /data}
                    - {name: admin, mountPath: /run/aviary/admin, readOnly: true}
        \(mounts)      volumes:
                - {name: admin, secret: {secretName: \(name)-operator, items: [{key: credential, path: credential}], optional: true}}
        \(volume)  volumeClaimTemplates:
            - metadata:
                name: data
              spec:
                accessModes: [ReadWriteOnce]
                resources: {requests: {storage: 10Gi}}

        """
    }
}
