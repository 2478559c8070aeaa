import Ensembles
import Messages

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

extension ManagedEnsemble {
    /// Warns the user if the ensemble loses its quorum without these servers.
    @discardableResult
    func announceLoss(_ ids: [Int]) -> QuorumLoss {
        let status = status()
        let rest = status.quorum(without: ids)
        guard status.quorum.mayFail != nil, rest.mayFail == nil else {
            return QuorumLoss(ensemble: folder.name, ids: [])
        }
        let gone = status.servers.filter { ids.contains($0.id) && $0.mode != nil }.map(\.id)
        let names = gone.map(String.init).joined(separator: ", ")
        Program.note(
            rest.serving == 0
                ? "clients of \(folder.name) get no answers from now on"
                : "without server \(names) \(folder.name) has no majority, and its clients get no "
                    + "answers: \(rest.needed) of \(rest.count) "
                    + "\(rest.isHierarchical ? "groups" : "voting servers") are needed")
        return QuorumLoss(ensemble: folder.name, ids: gone)
    }
}
