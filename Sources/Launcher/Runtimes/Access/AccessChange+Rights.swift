import AviaryJute
import AviaryRecords
import Configuration
import Ensembles

extension AccessChange {
    /// Names each client that is still served, but can no longer do something that it has done.
    func findLostRights(under policy: AccessPolicy) async throws {
        let served = clients.filter { policy.application(of: $0.identities) != nil }
        var acls: [Path: [ACL]] = [:]
        let paths = Set(served.flatMap(\.uses.all).flatMap { [$0.path, $0.guarded] })
        var lasting: Set<Path> = []
        _ = try await rewrite(
            Array(paths), descending: false, by: { $1 },
            visited: {
                acls[$0.path] = $0.acl
                if $0.stat.ephemeralOwner == 0 { lasting.insert($0.path) }
            })
        let ancestors = Set(policy.applications.ancestors)
        var losses: [String: Set<String>] = [:]
        for client in served where !client.identities.contains(where: { $0.scheme == "super" }) {
            let tops = policy.application(of: client.identities)?.paths ?? []
            for use in client.uses.all {
                guard let old = acls[use.guarded] else { continue }
                let isAbove = ancestors.contains(use.guarded) || use.guarded.isWithin("/zookeeper")
                // An application makes its own top znodes, and needs to make no other one twice.
                if isAbove, use.guarded != use.path,
                    tops.contains(use.path) || use.right == .create && lasting.contains(use.path)
                {
                    continue
                }
                let new =
                    isAbove ? old.closedToWrites : policy.confined(old, at: use.guarded, for: [])
                guard old.grants(use.right, to: client.identities),
                    !new.grants(use.right, to: client.identities)
                else { continue }
                losses[client.text, default: []].insert("\(use.right.verb) \(use.path)")
            }
        }
        report.harms += losses.map {
            "\($0) can no longer \($1.sorted().prefix(3).joined(separator: ", "))"
                + ($1.count > 3 ? " and more" : "")
        }.sorted()
    }
}

extension [ACL] {
    /// Passwords do not count, and each address does: the client has got through so far.
    fileprivate func grants(_ right: Permissions, to identities: [Identity]) -> Bool {
        contains {
            $0.permissions.contains(right)
                && ($0.identity == .anyone || $0.identity.scheme == "ip"
                    || identities.contains($0.identity))
        }
    }
}

extension Permissions {
    fileprivate var verb: String {
        switch self {
        case .create: "create"
        case .delete: "delete"
        case .write: "write"
        case .admin: "set the ACL of"
        default: "read"
        }
    }
}
