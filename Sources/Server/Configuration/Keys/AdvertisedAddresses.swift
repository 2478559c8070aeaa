// Which client addresses a server shows to a client that watches `/zookeeper/config`.
//
// Curator watches that znode, and replaces its connect string by the client addresses in it. If it
// cannot use them, it never reconnects. If it finds none, it keeps its connect string.

import AviaryJute
package import AviaryRecords

/// The value of `aviary.advertiseAddresses`.
package enum AdvertisedAddresses: String, CaseIterable, Sendable {
    /// The addresses, unless the connection shows that the client cannot use them.
    case auto
    /// The members as they are stored, as in Apache ZooKeeper.
    case always
    /// No addresses, because clients come through published ports, a Service or a proxy.
    case never

    /// The key in zoo.cfg.
    package static let key = "aviary.advertiseAddresses"

    /// Returns the members as a client sees them.
    ///
    /// `isLocal`: whether the client comes from a loopback address. `isPortUnified`: whether the
    /// client port accepts TLS.
    package func shown(
        _ stored: Membership, isLocal: Bool, usesTLS: Bool, isPortUnified: Bool
    ) -> Membership {
        guard self != .always else { return stored }
        let hasLoopback = stored.members.contains { member in
            member.dialedHost.map { HostName.isLoopback($0.description) } ?? false
        }
        let isHidden = self == .never || usesTLS && !isPortUnified || hasLoopback && !isLocal
        var shown = stored
        shown.members = stored.members.map { member in
            var member = member
            if isHidden {
                member.client = nil
            } else if usesTLS, member.further.isEmpty, let host = member.dialedHost {
                // For a wildcard Curator 5.4 dials an IP address, but certificates have names.
                member.client?.host = host
            }
            return member
        }
        return shown
    }
}

extension Member {
    /// The host that a client takes from this member's line.
    fileprivate var dialedHost: ByteString? { client.map { $0.isWildcard ? quorum.host : $0.host } }
}
