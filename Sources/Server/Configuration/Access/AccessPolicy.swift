import AviaryJute
package import AviaryRecords
package import Formats

/// The applications of an ensemble, and its revoked certificates.
///
/// It is the data of a znode. So all servers change at one transaction, also one that was away.
package struct AccessPolicy: Equatable, Sendable {
    package static let path: Path = "/zookeeper/access"

    package var applications = Applications.off
    /// The applications whose older znodes may still have other ACLs.
    package var pending: [String] = []
    /// Serial numbers, as `ClientCertificate` writes them.
    package var revoked: Set<String> = []

    package init() {}

    /// Reads the data of the znode; nil if it is no policy.
    package init?(_ data: [UInt8]?) {
        guard let json = JSONValue(parsing: String(decoding: data ?? [], as: UTF8.self)),
            json["version"]?.integer != nil
        else { return nil }
        applications = Applications(json["applications"])
        (pending, revoked) = (json.texts("pending"), Set(json.texts("revoked")))
    }

    package var json: JSONValue {
        .fields([
            "version": .integer(1), "applications": applications.json,
            "pending": .list(pending.map(JSONValue.string)),
            "revoked": .list(revoked.sorted().map(JSONValue.string)),
        ])
    }

    /// Returns the application whose subtree has this path.
    package func owner(of path: Path) -> Application? {
        applications.all.first { path.isWithin($0.path) }
    }

    /// Returns the application that a client has proved to be.
    package func application(of credentials: [Identity]) -> Application? {
        applications.all.first { $0.isProved(by: credentials) }
    }

    /// Whether a client with these credentials is served.
    package func admits(_ credentials: [Identity]) -> Bool {
        applications == .off || application(of: credentials) != nil
            || credentials.contains {
                $0.scheme == "super"
                    || $0.scheme == "x509" && ClientCertificate.isOwn($0.id.description)
            }
    }

    /// Returns the policy that follows this one.
    package func changed(to wanted: Applications) -> AccessPolicy {
        var next = self
        next.applications = wanted
        next.pending = wanted.all.filter {
            let old = applications[$0.name]
            return old?.path != $0.path || old?.identities != $0.identities
                || pending.contains($0.name)
        }.map(\.name)
        return next
    }
}
