// Compares the lines of one server in two lists of members.

package import AviaryRecords
import Configuration

extension Member {
    /// Whether both have the same addresses for servers; a server may list itself as `0.0.0.0`.
    package func isAt(_ other: Member) -> Bool {
        [(quorum, other.quorum), (election, other.election)].allSatisfy { one, two in
            one == two || one.port == two.port && (one.isWildcard || two.isWildcard)
        }
    }
}
