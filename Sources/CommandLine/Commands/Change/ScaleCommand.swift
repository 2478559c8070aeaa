import ArgumentParser
import Ensembles
import Kubernetes
import Messages
import Reconciler
import Runtimes
import Specs

/// The subcommand `aviary scale N`.
struct ScaleCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "scale", abstract: "Change the number of voting servers.",
        discussion: """
            Servers that are down leave first, then those of the fullest zone, then the last ones. A \
            replacement counts as the server that it replaced, so clients with a fixed list of the \
            first servers stay connected. If the leader must leave, it hands over to another server \
            first. To choose the servers yourself: 'aviary remove ID'
            """)

    @Argument(help: "The new number of voting servers.")
    var count: Int

    @Argument(help: .hidden)
    var spec: String?

    @OptionGroup var options: ChangeOptions

    func validate() throws {
        guard (1...255).contains(count) else {
            throw ValidationError("the number of voting servers is 1 to 255")
        }
    }

    func run() async throws {
        try await Program.run {
            if let spec { throw try SpecFile.refusal(spec, for: "scale") }
            if let own = options.ensemble.ownServer, own.address != nil {
                return try await scale(own)
            }
            try await options.change { desired, _ in
                try desired.scale(to: count)
                desired.noteCost(isCountAsked: true)
            }
        }
    }

    /// Changes the members of a compose ensemble, whose containers are NAME1, NAME2 and so on.
    private func scale(_ own: ConfiguredServer) async throws {
        if let pod = Pod.current {
            throw LauncherError(
                "the members follow the replicas: kubectl scale statefulset/\(pod.set) --replicas \(count)"
            )
        }
        let present = try own.spec(forChange: true)
        guard let shared = SharedVolume(), let first = present.servers.first(where: { $0.id == 1 }),
            first.host.hasSuffix("1")
        else {
            throw LauncherError(
                "only containers as those of compose/growing.yaml can be scaled: see Guides/CONTAINER.md"
            )
        }
        if !options.acceptOutage { try checkStaying(of: present) }
        var wanted = present
        wanted.servers = (1...count).map { id in
            var new = first
            (new.id, new.host) = (id, "\(first.host.dropLast())\(id)")
            return new
        }
        try shared.record(present)
        let target = ChangeTarget.external(
            authentication: try options.authentication() ?? own.authentication, roll: nil)
        try await options.apply(
            { try ChangeApplier(target, to: wanted, $0) }, name: wanted.name,
            done: {
                "\($0.probe.summary)\nDone: the members are \(wanted.servers.map(\.host).joined(separator: ", "))."
            },
            interrupted: { "interrupted between two steps. To continue, type the same again" })
        try shared.record(wanted)
    }

    /// Throws if a healthy container would leave, and a dead one stay: the first ones always stay.
    private func checkStaying(of present: EnsembleSpec) throws(LauncherError) {
        let serving = EnsembleStatus.external(present).servers.filter { $0.mode != nil }.map(\.id)
        let dead = present.servers.filter { $0.id <= count && !serving.contains($0.id) }
        guard !dead.isEmpty, serving.contains(where: { $0 > count }) else { return }
        let names = dead.map(\.host).joined(separator: " ")
        throw LauncherError(
            "healthy servers would leave while these do not serve: \(names). Nothing was changed. Type: "
                + "docker compose up -d --wait \(names); then repeat your command. To go on all the same, add --accept-outage"
        )
    }
}
