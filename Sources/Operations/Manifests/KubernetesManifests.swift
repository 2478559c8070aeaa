// An ensemble as a stateful set. A pod learns the id of its server from its ordinal. A deployment
// changes the members (KubernetesMembers); a probe never does.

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
        let spec = spec.inContainers()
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
        let text = try KubernetesManifests(spec, options, files, isForTLSAlone).text()
        return RenderedFile(name: "kubernetes.yaml", text: text)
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
            # To grow the ensemble, render a spec of more servers with '--first \(firstCount)' and '--credential FILE' (the
            # line user:password below), and apply the new file. New pods join without a vote, and the pod
            # \(name)-members makes them members when they are up to date.
            # To shrink it, render and then change the members first, so that no pod with a vote is deleted:
            #   kubectl apply -f FILE -l '\(KubernetesMembers.component.replacing(": ", with: "="))'
            #   kubectl rollout status deployment/\(name)-members --timeout=15m && kubectl apply -f FILE

            """
        let members = KubernetesMembers(name: name, image: options.image, spec: wanted)
        let policy = isForTLSAlone ? [networkPolicy(members)] : []
        let documents =
            [services, disruptionBudget] + policy
            + [secret, serverCount, try statefulSet(), members.text]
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

    /// The policy that leaves the port without TLS open only for probes in the pod, the servers,
    /// and the pod that changes the members.
    private func networkPolicy(_ members: KubernetesMembers) -> String {
        let open = [ports.secureClient, ports.metrics].compactMap { $0 }
            .map { "{port: \($0)}" }.joined(separator: ", ")
        return """
            # Only the servers and \(name)-members reach all ports. Others reach those for TLS and metrics. The network plugin of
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
                    - podSelector: {matchLabels: \(members.labels)}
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
            # The files for TLS come from the secret \(name)-tls, and are mounted at the paths in the spec. Make the
            # secret first; the paths after = are those on your machine:
            #   kubectl create secret generic \(name)-tls\(words.joined())
            # After a change of the secret: kubectl rollout restart statefulset/\(name)

            """
    }

    private var firstCount: Int {
        min(options.firstCount ?? spec.servers.count, spec.servers.count)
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
        let credential = OperatorCredential(authentication: options.authentication)
        return """
            # The login that may change the members: \(name)-members has the password, the servers have its digest.
            apiVersion: v1
            kind: Secret
            metadata:
              name: \(name)-operator
              labels: \(labels)
            type: Opaque
            stringData:
              credential: \(RenderText.quoted(credential.authentication))
              digest: \(RenderText.quoted(credential.digest))

            """
    }

    /// The number of servers.
    ///
    /// It is not in the template of the pods, because a change of the template restarts all servers.
    private var serverCount: String {
        """
        # Pods with empty volumes found a new ensemble only if so many pods run, and none of them has data.
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: \(name)-servers
          labels: \(labels)
        data:
          count: \(RenderText.quoted(ContainerVariables(spec: spec).serverCount.value))

        """
    }

    /// The spec that the members must match.
    private var wanted: String {
        let servers = placed.servers.map { server in
            var line = "  - {id: \(server.id), host: \(server.host)"
            if server.isObserver { line += ", role: observer" }
            if let group = server.group { line += ", group: \(group)" }
            if let weight = server.weight { line += ", weight: \(weight)" }
            return line + ", ports: {client: 2181, quorum: 2888, election: 3888}}"
        }
        return (["version: 1", "ensemble: \(name)", "runtime: external", "servers:"] + servers)
            .joined(separator: "\n")
    }

    private func statefulSet() throws(LauncherError) -> String {
        var first = placed
        first.servers = Array(placed.servers.prefix(firstCount))
        let members = ContainerVariables.members(first).map { "                \($0)\n" }.joined()
        let container = ContainerVariables(spec: spec)
        let variables = try container.common() + container.own(ports)
        let fixed = [
            "ZOO_STANDALONE_ENABLED", "ZOO_CFG_reconfigEnabled", container.serverCount.name,
        ]
        let environment = variables.filter {
            !fixed.contains($0.name)
        }.map {
            "            - {name: \($0.name), value: \(RenderText.quotedForExpansion($0.value))}\n"
        }.joined()
        return KubernetesStatefulSet(
            name: name, labels: labels, image: options.image, count: spec.servers.count,
            members: members, environment: environment, ports: ports, files: files
        ).text
    }
}
