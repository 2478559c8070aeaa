/// How far a server is on the way from plain connections to TLS alone.
///
/// Servers of neighbouring stages can talk to each other. So a running ensemble moves by one stage in
/// each rolling restart, in either direction.
package enum TLSStage: Int, CaseIterable, Comparable, Sendable {
    case off
    /// All ports accept connections with and without TLS.
    case accepted
    /// Servers and the launcher connect with TLS.
    case preferred
    /// Only clients may still come without TLS.
    case internalOnly
    /// All ports accept only TLS.
    case required

    package static func < (first: TLSStage, second: TLSStage) -> Bool {
        first.rawValue < second.rawValue
    }

    /// The name in plans and in the launcher's files.
    package var name: String {
        switch self {
        case .off: "off"
        case .accepted: "accepted"
        case .preferred: "preferred"
        case .internalOnly: "required-between-servers"
        case .required: "required"
        }
    }

    package init?(name: String) {
        guard let found = TLSStage.allCases.first(where: { $0.name == name }) else { return nil }
        self = found
    }

    /// The keys of zoo.cfg, without those of the key stores and trust stores.
    package var keys: [ConfigEntry] {
        guard self != .off else { return [] }
        var flags = ["client.portUnification", "admin.needClientAuth"]
        if self >= .preferred { flags.append("sslQuorum") }
        flags +=
            self >= .internalOnly
            ? ["admin.forceHttps"] : ["portUnification", "admin.portUnification"]
        return flags.map { ConfigEntry(key: $0, value: "true") }
            + [
                ConfigEntry(
                    key: "aviary.plainClients", value: self == .required ? "refuse" : "report")
            ]
    }

    /// Returns the stages of all rolling restarts from this stage to `goal`; there is at least one.
    ///
    /// `running` are the stages of the servers: an interrupted round has left some at a neighbouring
    /// one. The present stage comes first if servers must return to it. It also comes before a new round
    /// that shuts out plain clients, because the launcher looks for them between the two.
    package func rounds(to goal: TLSStage, running: Set<TLSStage>) -> [TLSStage] {
        let way = stride(from: rawValue, through: goal.rawValue, by: goal < self ? -1 : 1)
            .compactMap(TLSStage.init(rawValue:))
        guard let next = way.dropFirst().first, running.isSubset(of: [self, next]),
            next != .required || running.contains(next)
        else { return way }
        return Array(way.dropFirst())
    }
}
