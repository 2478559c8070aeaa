// Brings back one znode of a running ensemble, and all below it.

package import AviaryClient
package import AviaryRecords
import DataHistory
package import Ensembles
import Formats
import Messages
import TreeFiles

extension EnsembleRestore {
    /// Restores `top` through a session with `servers`, while other clients go on.
    ///
    /// `folder` is that of their ensemble, if it is one of this machine.
    package func restoreSubtree(
        _ top: Path, through session: ZooKeeperClient, _ chroot: Chroot, with servers: String,
        of folder: EnsembleFolder?, progress: (_ work: String, _ detail: String) -> Void
    ) async throws {
        guard chroot.absolute("/") == "/" else {
            throw LauncherError(
                .misused, "leave out the path after --server: --path is the whole path")
        }
        let source = try findSource()
        let restoration = source.restoration
        let found = try folder.map { try ManagedEnsemble($0) }
        output.note(source.heading(target: found?.state.title ?? servers))
        if let found { try checkAge(of: source, for: found) }
        if let state = found?.state, source.isForeign(to: state),
            try await session.getChildren(.root).children.contains(where: { $0 != "zookeeper" })
        {
            try requireConsent(source, state)
        }
        let time = restoration.time.map { " of \(HistoryText.time($0))" } ?? ""
        if let part = source.partialWarning { output.note(Message(part)) }
        let past = try restoration.znodes(below: top) {
            progress("collecting", ", \($0) znodes so far")
        }
        let requests = ZnodeRequests(session, chroot: chroot)
        let way = SubtreeReturn(top, to: past, through: requests)
        let plan = try await way.plan {
            progress("comparing", ", \($0) znodes so far")
        }
        guard !past.isEmpty || !plan.changes.isEmpty else {
            throw LauncherError("there is no znode \(top), neither then nor now")
        }
        for change in plan.changes { output.show(Message(change.text)) }
        for path in plan.left {
            output.show("= \(path) stays: a session uses it")
        }
        let count = plan.changes.count.counted("change")
        let moment = "\(restoration.target)\(time)"
        guard !isOnlyPlanned, !plan.changes.isEmpty || !plan.counters.isEmpty else {
            SequenceCounter.tell(plan.counters, "must be raised") { output.note("\($0)") }
            return output.note("\(top) as it was at \(moment): \(count)")
        }
        let result: SubtreeReturn.Result
        let low: [SequenceCounter]
        do {
            result = try await way.perform(plan) {
                progress("changing", ", \($0) of \(count)")
            }
            low = try await requests.raise(plan.counters) { output.note("\($0)") }
        } catch {
            throw Unfinished(state: "\(top) is only partly restored", cause: error)
        }
        try conclude(top, at: moment, result, low)
    }

    /// Says how far the subtree is back; throws if programs cannot go on with it as before.
    private func conclude(
        _ top: Path, at moment: String, _ result: SubtreeReturn.Result, _ low: [SequenceCounter]
    ) throws {
        let queue = low.first(where: \.hasNumberedChildren)
        let state = result.conflicts.isEmpty && queue == nil ? "as it was at" : "partly restored to"
        output.note("\(top) is \(state) \(moment): \(result.changes.counted("change"))")
        if result.changes > 0 { output.note(Message(ZnodeRequests.noteOnNewStats)) }
        if !result.conflicts.isEmpty {
            let paths = result.conflicts.prefix(20).map(\.description).joined(separator: "\n  ")
            throw LauncherError(
                "\(result.conflicts.count.counted("znode")) stayed, because others changed them "
                    + "meanwhile. The same command with --plan shows the difference:\n  \(paths)")
        }
        guard let queue else { return }
        throw LauncherError(
            "the children of \(queue.path) are back, but new ones would come before them. Let the "
                + "consumers take them before the producers start, or restore the whole ensemble, "
                + "which keeps all counters")
    }
}
