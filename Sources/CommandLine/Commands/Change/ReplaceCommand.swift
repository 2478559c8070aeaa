import ArgumentParser
import Ensembles
import Formats
import Messages
import Specs

/// The subcommand `aviary replace ID…`.
struct ReplaceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replace", abstract: "Replace servers, running or not, with new ones.",
        discussion: """
            The new server joins first, then the old one leaves. The new server gets a new id: \
            with the old id and an empty disk it could vote although it has lost acknowledged \
            writes. When the old server has stopped, the new one takes over its client port. A spec \
            file with the old id still works, and means the new server. The same command again \
            changes nothing.
            """)

    @Argument(
        help: "The servers to replace, by id. With --host, also by their present host.",
        completion: .serverIDs)
    var servers: [String]

    @Option(name: .long, help: "Start the new server on this host (runtime ssh).")
    var host: String?

    @OptionGroup var options: ChangeOptions

    func validate() throws {
        guard let host else { return }
        if servers.count > 1 { throw ValidationError("--host takes one server") }
        guard !host.isEmpty, !host.hasPrefix("-"), !host.contains(where: \.isWhitespace) else {
            throw ValidationError("--host is a host name or an address, not '\(host)'")
        }
    }

    func run() async throws {
        try await Program.run {
            try servers.refuseSpec(for: "replace")
            let state = try options.find().state
            let named = try state.servers(exactly: servers)
            try requireIDs(named)
            let gone = named.compactMap(state.departure(of:))
            try gone.forEach(requireSuccessor)
            let ids = named.filter { state.departure(of: $0) == nil }
            if try options.isDone(gone, others: ids, state) { return }
            try await options.change { desired, _ in
                if let host, let id = ids.first { return try desired.replace(id, onHost: host) }
                for text in try desired.replace(ids) { Program.note(text) }
            }
        }
    }

    /// Refuses a host that would name the new server at the next call.
    private func requireIDs(_ ids: [Int]) throws {
        guard host == nil, let word = servers.first(where: { Int($0) == nil }) else { return }
        throw LauncherError(
            .misused,
            "the new server would run on \(word) too, so a second call would replace it again. Name the "
                ++ "old server by its id: \(Remedy(.replace, ids.map(String.init)))")
    }

    /// Throws if a server has left, but not in the way that this command asks for.
    private func requireSuccessor(_ gone: Departure) throws {
        guard let next = gone.successor else {
            throw LauncherError(
                .misused,
                "\(gone.text), and no server has its place. To add one: \(run: .add)")
        }
        guard let host, next.host.lowercased() != host.lowercased() else { return }
        throw LauncherError(
            .misused,
            "\(gone.text). To move that one: \(run: .replace, next.id, "--host", ShellWord.quoted(host))"
        )
    }
}
