import ArgumentParser
import Configuration
import Ensembles
import Messages
import Specs

/// The loss of service that a command causes, announced before and with the remedy afterwards.
struct QuorumLoss {
    let ensemble: String
    /// The servers that served before; empty if clients lose nothing.
    let ids: [Int]

    /// Tells the user how to bring the service back.
    func noteRemedy(_ subcommand: Remedy.Subcommand) {
        guard !ids.isEmpty else { return }
        let names = ids.map(String.init).joined(separator: " ")
        Program.note(
            "To serve its clients again: \(run: subcommand, names, "--ensemble", ensemble)")
    }
}

/// The option of commands that take servers out of service.
struct OutageOptions: ParsableArguments {
    @Flag(name: .long, help: "Go on although the ensemble loses its majority.")
    var acceptOutage = false

    /// Whether the command must keep the majority of this ensemble.
    func guards(_ ensemble: ManagedEnsemble) -> Bool {
        !acceptOutage && !ensemble.spec.isForExperiments
    }

    /// Runs `body`, which takes these servers out of service, unless that costs a guarded majority.
    ///
    /// The lock keeps two commands from counting on each other's servers.
    func perform(
        without ids: [Int], of ensemble: ManagedEnsemble, for subcommand: Remedy.Subcommand,
        _ body: (QuorumLoss) throws -> Void
    ) throws {
        guard guards(ensemble) else { return try body(ensemble.announceLoss(ids)) }
        try ChangeLock.holding(ensemble.folder, for: subcommand.rawValue) {
            try ensemble.requireMajority(without: ids, for: subcommand)
            try body(QuorumLoss(ensemble: ensemble.folder.name, ids: []))
        }
    }
}

extension ManagedEnsemble {
    /// Throws if the ensemble would lose its majority without these servers.
    func requireMajority(without ids: [Int], for subcommand: Remedy.Subcommand) throws {
        let status = status()
        guard status.needsAny(of: ids) else { return }
        let others = status.servers.filter { !ids.contains($0.id) && $0.mode == nil }
        let states = others.map { "Server \($0.id) is \($0.state). " }.joined()
        throw LauncherError(
            "\(status.loss(without: ids)). \(states)Nothing was stopped. To go on all the same: "
                ++ "\(Remedy(subcommand, ids.map(String.init) + ["--accept-outage"]))")
    }

    /// Warns the user if the ensemble loses its quorum without these servers.
    @discardableResult
    func announceLoss(_ ids: [Int]) -> QuorumLoss {
        let status = status()
        guard status.quorum.mayFail != nil, status.needsAny(of: ids) else {
            return QuorumLoss(ensemble: folder.name, ids: [])
        }
        Program.note(
            status.quorum(without: ids).serving == 0
                ? "clients of \(folder.name) get no answers from now on" : status.loss(without: ids)
        )
        let gone = status.servers.filter { ids.contains($0.id) && $0.mode != nil }
        return QuorumLoss(ensemble: folder.name, ids: gone.map(\.id))
    }
}

extension EnsembleStatus {
    fileprivate func loss(without ids: [Int]) -> String {
        let (rest, names) = (quorum(without: ids), ids.map(String.init).joined(separator: ", "))
        return "without server \(names) \(name) has no majority, and its clients get no answers: "
            + "\(rest.needed) of \(rest.count) \(rest.isHierarchical ? "groups" : "voting servers") are needed"
    }
}
