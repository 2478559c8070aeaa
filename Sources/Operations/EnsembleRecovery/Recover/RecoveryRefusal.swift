import AviaryRecords
import Messages
import Salvage

/// Says why an ensemble is not recovered, and what to type instead.
struct RecoveryRefusal {
    /// Why the data of some servers cannot be used.
    let problems: [ServerID: String]
    let request: RecoveryRequest
    /// Whether the launcher has started the servers.
    let isManaged: Bool
    /// Where servers without a readable disk accept connections.
    var openPorts: [ServerID: String] = [:]

    func error(_ refusal: LostMajority.Refusal) -> LauncherError {
        switch refusal {
        case .serves:
            let advice: Message =
                ". To put a new server in the place of a lost one: \(run: .replace, "ID")"
            return LauncherError(
                "the ensemble serves clients, so it has a majority, and nothing has to be recovered"
                    ++ (isManaged ? advice : ""))
        case .nothingLeft:
            return LauncherError(
                "no server has data that can be read\(reasons(Array(problems.keys))). If there is a "
                    + "backup, or a copy of a data directory, add: --also PATH")
        case .startable(let servers):
            let start: Message =
                isManaged
                ? "the servers: \(Remedy(.start, servers.map(\.description)))"
                : "servers \(text(servers)), and do not recover"
            return LauncherError(
                "the disks of a majority are there, and have every acknowledged write. Start "
                    ++ start)
        case .returned:
            return LauncherError(
                "servers that were lost are back, and a majority has every acknowledged write. To undo "
                    ++ "the interrupted recovery, type: \(request.command())")
        case .unknown(let servers):
            return LauncherError(.misused, "--lost: \(named(servers)) no member of the ensemble")
        case .alive(let servers):
            let places = servers.compactMap { openPorts[$0] }.joined(separator: " and ")
            return LauncherError(
                .misused,
                "--lost: \(named(servers)) not lost: something answers at \(places). Start the "
                    + "ensemble with the disks that are there. If that is a proxy, or a server "
                    + "without data, stop it first")
        case .readable(let servers):
            return LauncherError(
                .misused,
                "--lost: \(named(servers)) not lost, because the data can be read. Leave it out")
        case .missing(let servers):
            let plan = request.command(RecoveryRequest.option(lost: servers) + ["--plan"])
            return LauncherError(
                "the data of these servers cannot be read\(reasons(servers)).\nIf a disk is "
                    ++ "still there, mount it, and start its server. If they are permanently lost, this "
                    ++ "shows what would be missing: \(plan)")
        }
    }

    private func reasons(_ servers: [ServerID]) -> String {
        let lines = servers.sorted().map { server in
            "\n  server \(server): \(problems[server] ?? "its disk was not named")"
        }
        return lines.isEmpty ? "" : ":" + lines.joined()
    }

    private func named(_ servers: [ServerID]) -> String {
        servers.count == 1 ? "server \(text(servers)) is" : "servers \(text(servers)) are"
    }

    private func text(_ servers: [ServerID]) -> String {
        servers.map(\.description).joined(separator: ", ")
    }
}
