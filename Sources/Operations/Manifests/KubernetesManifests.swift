// An ensemble as a StatefulSet whose pods manage themselves, like those of the Helm chart. The names are
// those of earlier releases, so that `kubectl apply` can upgrade their ensembles.

import Configuration
internal import ContainerImage
internal import Ensembles
import Formats
package import Messages
internal import ServerHosts
package import Specs

/// Renders manifests for Kubernetes.
package struct KubernetesManifests {
    private let spec: EnsembleSpec
    private let placed: EnsembleSpec
    private let options: RenderOptions
    private let name: String
    /// The ports of every pod.
    private let ports: Ports
    /// The files that come from a secret.
    private let files: [(path: String, name: String)]
    /// Whether clients on other hosts may connect only with TLS.
    private let isForTLSAlone: Bool

    /// Returns the manifests of a spec, in one file.
    package static func render(
        _ spec: EnsembleSpec, _ options: RenderOptions
    ) throws(LauncherError) -> RenderedFile {
        let isForTLSAlone = spec.servers.allSatisfy { server in
            server.ports.secureClient != nil
                && spec.clientAddress(of: server).map(HostName.isLoopback) ?? false
        }
        var spec = spec.inContainers()
        guard spec.servers.map(\.id) == Array(1...spec.servers.count) else {
            let ids = spec.servers.map { String($0.id) }.joined(separator: ", ")
            throw LauncherError(
                .wrong,
                "the pods of a stateful set are numbered without gaps, so the servers must be 1 to "
                    + "\(spec.servers.count), but the spec has \(ids)")
        }
        if let server = spec.servers.first(where: { !$0.config.isEmpty }) {
            throw LauncherError(
                .wrong,
                "server \(server.id) has its own config, but all pods of a stateful set are alike. "
                    + "Move its keys to the config of the ensemble")
        }
        let files = MountedFiles.names(try MountedFiles.paths(spec.config))
        spec.config = KubernetesManifests.config(spec.config, mounting: files)
        let text = try KubernetesManifests(spec, options, files, isForTLSAlone).text()
        return RenderedFile(name: "kubernetes.yaml", text: text)
    }

    /// Returns the keys with the paths of the mounted files.
    ///
    /// Only a mounted folder gets the changes of its Secret, and the servers then read them.
    private static func config(
        _ entries: [ConfigEntry], mounting files: [(path: String, name: String)]
    ) -> [ConfigEntry] {
        var config = entries.map { entry in
            guard let file = files.first(where: { $0.path == entry.value }) else { return entry }
            return ConfigEntry(key: entry.key, value: "\(KubernetesStatefulSet.files)/\(file.name)")
        }
        for (prefix, key) in [
            ("ssl.keyStore", "client.certReload"), ("ssl.quorum.", "sslQuorumReloadCertFiles"),
        ]
        where entries.contains(where: { $0.key.hasPrefix(prefix) })
            && !entries.contains(where: { $0.key == key })
        {
            config.append(ConfigEntry(key: key, value: "true"))
        }
        return config
    }

    private init(
        _ spec: EnsembleSpec, _ options: RenderOptions, _ files: [(path: String, name: String)],
        _ isForTLSAlone: Bool
    ) {
        self.spec = spec
        self.isForTLSAlone = isForTLSAlone
        self.options = options
        self.files = files
        ports = KubernetesManifests.ports(of: spec)
        name = KubernetesManifests.name(spec.name)
        var placed = spec
        for index in placed.servers.indices {
            placed.servers[index].host = "\(name)-\(index).\(name)-servers"
            placed.servers[index].ports = Ports(client: 2181, quorum: 2888, election: 3888)
        }
        self.placed = placed
    }

    /// Returns the ports of the pods, which are all alike.
    ///
    /// Each is the port that all servers of the spec have in common, else the usual one.
    static func ports(of spec: EnsembleSpec) -> Ports {
        var ports = Ports(client: 2181, quorum: 2888, election: 3888)
        func shared(_ kind: KeyPath<Ports, Int?>, else usual: Int) -> Int? {
            let chosen = Set(spec.servers.compactMap { $0.ports[keyPath: kind] })
            guard let first = chosen.first else { return nil }
            let taken = ports.ofTheEnsemble + [8080, ports.secureClient].compactMap { $0 }
            return chosen.count == 1 && !taken.contains(first) ? first : usual
        }
        ports.secureClient = shared(\.secureClient, else: 2281)
        ports.metrics = shared(\.metrics, else: 7000)
        return ports
    }

    /// Returns a valid name for a service of Kubernetes.
    static func name(_ ensemble: String) -> String {
        let letters = ensemble.lowercased().map { $0 == "." || $0 == "_" ? "-" : $0 }
        let trimmed = String(letters).split(separator: "-").joined(separator: "-").prefix(40)
        let word = trimmed.split(separator: "-").joined(separator: "-")
        return word.first?.isLetter ?? false ? word : "zk-" + word
    }

    private func text() throws(LauncherError) -> String {
        let head = """
            # The ensemble \(spec.name), \(RenderText.servers(spec.servers.count)), made by 'aviary render kubernetes'.
            # 'kubectl apply -f FILE' starts it; within the namespace clients connect to \(clientPlaces).
            \(howToPush)\(howToMakeFiles)#
            # To change the number of servers, apply the file of another spec, or type:
            #   kubectl scale statefulset/\(name) --replicas 5

            """
        let policy = isForTLSAlone ? [networkPolicy] : []
        let documents =
            [services, disruptionBudget] + policy
            + [secret, serverSecret, record, rights, try statefulSet(), formerDeployment]
        return head + documents.map { "---\n" + $0 }.joined()
    }

    /// The commands that push the image to a registry; empty if its name has one.
    private var howToPush: String {
        guard !options.image.contains("/") else { return "" }
        let image = options.image
        return """
            #
            # The nodes of the cluster must be able to pull the image. Build it, push it to your registry, and render
            # again with '--image REGISTRY/\(image)':
            #   docker build -f docker/Dockerfile -t REGISTRY/\(image) . && docker push REGISTRY/\(image)

            """
    }

    private var clientPlaces: String {
        guard let secure = ports.secureClient else { return "\(name):2181" }
        return isForTLSAlone
            ? "\(name):\(secure), with TLS" : "\(name):2181, with TLS to \(name):\(secure)"
    }

    /// The policy that leaves the port without TLS open only for the servers.
    private var networkPolicy: String {
        let open = [ports.secureClient, ports.metrics].compactMap { $0 }
            .map { "{port: \($0)}" }.joined(separator: ", ")
        return """
            # Only the servers reach all ports. Others reach those for TLS and metrics. The network plugin of
            # the cluster must support policies: https://kubernetes.io/docs/concepts/services-networking/network-policies/
            apiVersion: networking.k8s.io/v1
            kind: NetworkPolicy
            metadata:
              name: \(name)
              labels: \(labels)
            spec:
              podSelector: {matchLabels: \(labels)}
              policyTypes: [Ingress]
              ingress:
                - from:
                    - podSelector: {matchLabels: \(labels)}
                - ports: [\(open)]

            """
    }

    /// The commands that make the secret, if the servers need files that no manifest contains.
    private var howToMakeFiles: String {
        guard !files.isEmpty else { return "" }
        let words = files.map {
            " \\\n#     --from-file=\($0.name)=\(ShellWord.quoted($0.path))"
        }
        return """
            #
            # The files for TLS come from the secret \(name)-tls. Make the
            # secret first; the paths after = are those on your machine:
            #   kubectl create secret generic \(name)-tls\(words.joined())
            # The servers read renewed certificates while they run.

            """
    }

    private var labels: String {
        "{app.kubernetes.io/name: zookeeper, app.kubernetes.io/instance: \(name)}"
    }

    private var services: String {
        """
        # The names of the pods. Pods that are not ready have names, too, or no quorum could form.
        apiVersion: v1
        kind: Service
        metadata:
          name: \(name)-servers
          labels: \(labels)
        spec:
          clusterIP: None
          publishNotReadyAddresses: true
          selector: \(labels)
          ports:
            - {name: client, port: 2181}
            - {name: quorum, port: 2888}
            - {name: election, port: 3888}
        \(servicePorts([("client-tls", ports.secureClient), ("metrics", ports.metrics)]))---
        # The address for clients. It leads to the servers in the quorum.
        apiVersion: v1
        kind: Service
        metadata:
          name: \(name)
          labels: \(labels)
        spec:
          selector: \(labels)
          ports:
        \(servicePorts([("client", isForTLSAlone ? nil : 2181), ("client-tls", ports.secureClient)]))
        """
    }

    private func servicePorts(_ ports: [(name: String, port: Int?)]) -> String {
        ports.map { name, port in
            port.map { "    - {name: \(name), port: \($0)}\n" } ?? ""
        }.joined()
    }

    private var disruptionBudget: String {
        """
        # At most one server stops when nodes are drained.
        apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata:
          name: \(name)
          labels: \(labels)
        spec:
          maxUnavailable: 1
          selector:
            matchLabels: \(labels)

        """
    }

    private var secret: String {
        let given = options.authentication.map {
            "stringData:\n  credential: \(RenderText.quoted($0))\n"
                + "  digest: \(RenderText.quoted(OperatorCredential(authentication: $0).digest))\n"
        }
        return """
            # The login that may change the members. If it has no key `credential`, the first pod writes one.
            apiVersion: v1
            kind: Secret
            metadata:
              name: \(name)-operator
              labels: \(labels)
            type: Opaque
            \(given ?? "")
            """
    }

    private var serverSecret: String {
        """
        # The first pod writes the secret here by which the servers know each other.
        apiVersion: v1
        kind: Secret
        metadata:
          name: \(name)-servers
          labels: \(labels)
        type: Opaque

        """
    }

    private var record: String {
        """
        # The pods record here that the ensemble is founded. A pod with an empty volume then only joins.
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: \(name)-ensemble
          labels: \(labels)

        """
    }

    private var rights: String {
        let metadata = "metadata:\n  name: \(name)\n  labels: \(labels)"
        return """
            apiVersion: v1
            kind: ServiceAccount
            \(metadata)
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            \(metadata)
            rules:
              - {apiGroups: [apps], resources: [statefulsets], resourceNames: [\(name)], verbs: [watch]}
              - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [watch]}
              - {apiGroups: [""], resources: [configmaps], resourceNames: [\(name)-ensemble], verbs: [get, watch, patch]}
              - {apiGroups: [""], resources: [secrets], resourceNames: [\(name)-operator, \(name)-servers], verbs: [get, patch]}
              - {apiGroups: [""], resources: [pods], resourceNames: [\(podNames)], verbs: [get, delete]}
              - {apiGroups: [""], resources: [events], verbs: [create]}
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            \(metadata)
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: \(name)}
            subjects: [{kind: ServiceAccount, name: \(name)}]

            """
    }

    /// The deployment that has changed the members in earlier releases; scripts still wait for it.
    private var formerDeployment: String {
        let labels =
            "{app.kubernetes.io/name: zookeeper-members, app.kubernetes.io/instance: \(name), "
            + "app.kubernetes.io/component: members}"
        return """
            # Stops the pod that has changed the members in Aviary 0.1.0. A new ensemble does not need this object.
            apiVersion: apps/v1
            kind: Deployment
            metadata:
              name: \(name)-members
              labels: \(labels)
            spec:
              replicas: 0
              selector:
                matchLabels: \(labels)
              template:
                metadata:
                  labels: \(labels)
                spec:
                  securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
                  containers:
                    - name: done
                      image: \(RenderText.quoted(options.image))
                      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}

            """
    }

    private func statefulSet() throws(LauncherError) -> String {
        let container = ContainerVariables(spec: spec)
        let fixed = [
            "ZOO_STANDALONE_ENABLED", "ZOO_CFG_reconfigEnabled", container.serverCount.name,
        ]
        let environment = try (container.common(isForwarded: true) + container.own(ports)).filter {
            !fixed.contains($0.name)
        }.map {
            "            - {name: \($0.name), value: \(RenderText.quotedForExpansion($0.value))}\n"
        }.joined()
        let hasRoles = spec.servers.contains {
            $0.isObserver || $0.group != nil || $0.weight != nil
        }
        let text = spec.config.propertiesText
        let admin = ServerConfiguration.parse(text, file: "the spec").configuration.admin
        return KubernetesStatefulSet(
            name: name, labels: labels, image: options.image, count: spec.servers.count,
            roles: hasRoles ? ContainerVariables.members(placed) : [], environment: environment,
            ports: ports, probePort: admin.isEnabled && !admin.needsTLS ? Int(admin.port) : nil,
            hasFiles: !files.isEmpty
        ).text
    }

    /// The pods that the Role names, with room for `kubectl scale`.
    private var podNames: String {
        (0..<max(9, spec.servers.count)).map { "\(name)-\($0)" }.joined(separator: ", ")
    }
}
