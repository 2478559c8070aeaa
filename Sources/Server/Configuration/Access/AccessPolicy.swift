import AviaryJute
package import AviaryRecords
package import Formats

/// The applications of an ensemble, and its revoked certificates.
///
/// It is the data of a znode. So all servers change at one transaction, also one that was away.
package struct AccessPolicy: Equatable, Sendable {
    package static let path: Path = "/zookeeper/access"

    private static let formerCountMax = 100

    package private(set) var applications = Applications.off
    /// One rule for each application.
    package private(set) var confinements: [Confinement] = []
    /// The subtrees that applications have had, and that still have their ACLs.
    package var former: [Application] = []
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
        confinements = applications.confinements
        former = (json["former"]?.elements ?? []).flatMap { Applications($0).all }
        (pending, revoked) = (json.texts("pending"), Set(json.texts("revoked")))
    }

    package var json: JSONValue {
        JSONValue.fields([
            "version": .integer(1), "applications": applications.json,
            "pending": .list(pending.map(JSONValue.string)),
            "revoked": .list(revoked.sorted().map(JSONValue.string)),
        ]).setting(
            "former", former.isEmpty ? nil : .list(former.map { Applications.only([$0]).json }))
    }

    /// Returns the application whose subtree has this path.
    package func owner(of path: Path) -> Application? {
        applications.all.first { $0.owns(path) }
    }

    /// Returns the ACL to store for a client; an application that has moved may still write in its old place.
    package func confined(_ acl: [ACL], at path: Path, for credentials: [Identity]) -> [ACL] {
        guard !confinements.isEmpty else { return acl }
        for rule in confinements where rule.paths.contains(where: path.isWithin) {
            return rule.confined(acl)
        }
        let owner = former.last { $0.owns(path) && $0.isProved(by: credentials) }
        return owner.map { Confinement($0, among: applications.all).confined(acl) } ?? acl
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
        next.confinements = wanted.confinements
        next.pending = zip(wanted.all, next.confinements).filter { new, rule in
            !confinements.contains(rule) || applications[new.name] == nil
                || pending.contains(new.name)
        }.map(\.0.name)
        next.former = (former + applications.all).compactMap { old in
            var left = old
            left.paths.removeAll { next.owner(of: $0) != nil }
            return left.paths.isEmpty ? nil : left
        }.suffix(Self.formerCountMax)
        return next
    }
}
