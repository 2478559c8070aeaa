// How a change of members affects the number of servers that may fail.

import AviaryRecords
import Configuration
import Formats
package import Messages
import ServerHosts
internal import Specs

/// The number of voting servers before and after a change, and how many of them may fail.
package struct MemberCost: Sendable {
    private struct Side {
        var count: Int
        /// How many servers may fail, whichever they are.
        var mayFail: Int
        var isByWeight: Bool

        init(_ spec: EnsembleSpec) {
            count = spec.servers.count { !$0.isObserver }
            let members = try? spec.membership()
            isByWeight = members?.isHierarchical ?? false
            mayFail =
                members.flatMap { QuorumMargin($0, synced: Set($0.voters)).mayFail } ?? 0
        }
    }

    private let old: Side
    private let new: Side
    /// Whether only a spec can add servers.
    private let needsSpec: Bool

    init(from old: EnsembleSpec, to new: EnsembleSpec) {
        (self.old, self.new) = (Side(old), Side(new))
        needsSpec = new.runtime == .ssh
    }

    private var isLoss: Bool { new.mayFail < old.mayFail }

    /// Returns a warning for the user before the change; nil if there is nothing to say.
    ///
    /// `isCountAsked` means that the user has typed the number. Then the warning appears even if
    /// the number stays the same.
    package func warning(isCountAsked: Bool = false) -> String? {
        guard isCountAsked || old.count != new.count else { return nil }
        guard !new.isByWeight else {
            return "\(new.count) voting servers with these groups and weights survive "
                + "\(new.mayFail.counted("failure")), whichever servers fail"
        }
        let isEven = new.count % 2 == 0
        guard isEven || isLoss else { return nil }
        var text = "With \(new.count.counted("voting server")), "
        text += "\(new.mayFail == 0 ? "none" : "\(new.mayFail)") may fail"
        if isLoss {
            text += ". Until now, the ensemble could lose \(old.mayFail.counted("server"))"
        }
        if new.count == 1 { text += ". Clients wait whenever this server restarts" }
        guard isEven else { return text + "." }
        return text + ". An even number survives no more failures than the odd number below it, "
            + "so use \(new.count + 1) servers."
    }

    /// The command that restores the previous number of voting servers; nil if no fewer may fail
    /// now.
    package var wayBack: Message? {
        guard isLoss, !new.isByWeight else { return nil }
        let command: Message =
            needsSpec
            ? "write them into the spec, then type: \(run: .apply, "SPEC")"
            : "\(run: .scale, old.count)"
        return "To have \(old.count) voting servers again: \(command)"
    }
}
