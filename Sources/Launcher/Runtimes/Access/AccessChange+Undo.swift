// The way back: which of our ACLs no application needs, and what they were before.

import AviaryJute
import AviaryRecords
package import Configuration
import Formats
import Messages

extension AccessChange {
    private static let system: Path = "/zookeeper"

    /// Returns a report with only the znodes that would stay closed; it changes nothing.
    package func foresee(_ wanted: Applications) async throws -> Report {
        try await reporting {
            let old = try await update { _ in }
            try await findClosed(from: old, to: old.changed(to: wanted))
        }
    }

    /// Whether release 0.2 has closed this tree; it has kept no former ACLs.
    func hasACLsWithoutNotes() async throws -> Bool {
        try await acl(of: Self.system) == ACL.readOnly ? acl(of: AccessPolicy.path) != nil : false
    }

    func findClosed(from old: AccessPolicy, to new: AccessPolicy) async throws {
        let isOld = try await hasACLsWithoutNotes()
        report.lacksNotes = isOld
        var tops = Set(new.former.flatMap(\.paths))
        if new.applications != .off {
            tops.subtract(old.former.flatMap(\.paths))
        } else {
            if isOld, tops.isEmpty { try await tops.formUnion(children(of: .root).prefix(1000)) }
            tops.insert(.root)
        }
        for path in tops.sorted() where path != Self.system {
            guard let acl = try await acl(of: path) else { continue }
            let schemes = Set(acl.withoutNotes.map(\.identity.scheme))
            guard
                acl != acl.original
                    || isOld && (acl == ACL.readOnly || schemes.isSubset(of: ["x509", "sasl"]))
            else { continue }
            report.closed.append(path.description)
            if schemes.contains("x509"), !schemes.contains("sasl") {
                report.closedWithoutTLS.append(path.description)
            }
        }
    }

    /// Gives all znodes that the policy does not need their former ACLs.
    func undo(for policy: AccessPolicy) async throws {
        let isOld = try await hasACLsWithoutNotes()
        let formerPaths = policy.former.flatMap(\.paths)
        let rule = Undoing(policy, hasNotes: !isOld)
        let kept = Set(policy.applications.all.flatMap(\.paths) + [Self.system])
        var named: (count: Int, first: Path?) = (0, nil)
        try await awaitEarlierWrites()
        report.undoneCount = try await rewrite([.root], skipping: kept, by: rule.acl) { visit in
            guard visit.acl.contains(where: { $0.identity.scheme == "x509" }) else { return }
            named = (named.count + 1, named.first ?? visit.path)
        }
        _ = try await update { $0.former.removeAll(where: policy.former.contains) }
        if isOld, formerPaths.isEmpty, policy.applications == .off {
            try await findClosed(from: policy, to: policy)
            let left = report.closed.filter { $0 != "/" }
            guard left.isEmpty else {
                throw LauncherError(
                    "release 0.2 has not recorded whether it has closed \(left.joined(separator: ", ")). To open one of them: "
                        ++ "\(run: .cli, "setAcl", "-R", ShellWord.quoted(left[0]), "world:anyone:cdrwa")"
                )
            }
        }
        if policy.applications == .off {
            report.undoneCount += try await rewrite(children(of: Self.system), by: rule.acl)
            report.undoneCount += try await rewrite([Self.system], descending: false, by: rule.acl)
        } else if !isPlan {
            // The leader has protected new znodes there until now.
            try await awaitEarlierWrites()
            report.undoneCount += try await rewrite(formerPaths, skipping: kept, by: rule.acl)
        }
        if isOld, !formerPaths.isEmpty {
            report.harms.append(
                "release 0.2 has kept no former ACLs, so every client gets the rights of the owner in "
                    + formerPaths.map(\.description).joined(separator: ", "))
        }
        if let path = named.first {
            report.harms.append(
                "the ACL still names a certificate in \(named.count.counted("znode")), such as \(path). The administrator can change that with setAcl -R"
            )
        }
    }
}

/// Decides which ACL a znode outside the applications' subtrees gets back.
struct Undoing: Sendable {
    private let ancestors: Set<Path>
    /// Without notes: the subtrees and the znodes above them, which count as having been open.
    private let guessed: (subtrees: [Path], ancestors: Set<Path>)?

    init(_ policy: AccessPolicy, hasNotes: Bool) {
        ancestors = Set(policy.applications.ancestors)
        let above = Set(Applications.only(policy.former).ancestors + ["/zookeeper"])
        guessed = hasNotes ? nil : (policy.former.flatMap(\.paths), above)
    }

    func acl(of path: Path, _ present: [ACL]) -> [ACL] {
        var acl = present.original
        if let guessed, acl == present {
            let own = acl.filter { ["x509", "sasl"].contains($0.identity.scheme) }
            if guessed.subtrees.contains(where: path.isWithin), !own.isEmpty,
                !acl.contains(where: { $0.identity == .anyone })
            {
                acl.removeAll(where: own.contains)
                acl.append(ACL(permissions: Permissions(own.map(\.permissions)), identity: .anyone))
            } else if present == ACL.readOnly,
                guessed.ancestors.contains(path) || path.isWithin("/zookeeper/quota")
            {
                acl = ACL.open
            }
        } else if path == "/zookeeper", acl == ACL.readOnly {
            return present
        }
        return ancestors.contains(path) ? acl.closedToWrites : acl
    }
}
