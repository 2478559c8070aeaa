package import AviaryRecords
import Configuration

extension ServerSummary {
    /// Whether the server can show old members in `/zookeeper/config`, unless those have a version.
    ///
    /// Apache's followers write the members of their zoo.cfg there when they join. Its leader keeps what
    /// its snapshot had.
    package var isLeaderOfApache: Bool { product == .apache && mode == "leader" }
}

extension Membership {
    /// Returns the members in an answer to `conf`; nil for a standalone server.
    package static func shown(in answer: String) -> Membership? {
        let lines = answer.split(separator: "\n").filter {
            Membership.isKey(String($0)) || $0.hasPrefix("version=")
        }
        let membership = try? Membership(text: Array(lines.joined(separator: "\n").utf8))
        return membership?.members.isEmpty ?? true ? nil : membership
    }
}
