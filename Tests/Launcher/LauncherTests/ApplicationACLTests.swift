import AviaryJute
import AviaryRecords
import Configuration
import Formats
import Specs
import Testing

@testable import Runtimes

private func entry(_ scheme: ByteString, _ id: ByteString, _ permissions: Permissions = .all) -> ACL
{
    ACL(permissions: permissions, identity: Identity(scheme: scheme, id: id))
}

/// Returns the policy after these values, each of which it has stored and read again.
private func policy(_ values: String...) throws -> AccessPolicy {
    try values.reduce(AccessPolicy()) { old, value in
        var done = old
        done.pending = []
        let new = done.changed(to: try Applications(spec: value))
        #expect(AccessPolicy(Array(new.json.text.utf8)) == new)
        return new
    }
}

private let own = entry("x509", "CN=a")

struct ApplicationACLTests {
    @Test(arguments: [
        ACL.open, ACL.readOnly, [own], [own] + ACL.readOnly, [entry("digest", "u:p=")],
        [entry("ip", "::1", .write), entry("digest", "u:p="), entry("x509", "CN=%3A;b,O=c")],
    ])
    func `each ACL comes back after any changes`(acl: [ACL]) throws {
        let first = try policy("{a: {path: /a}}").confinements[0]
        let second = try policy("{b: {path: /a, login: [x, y]}, c: {reads: b}}").confinements[0]
        let changed = second.confined(first.confined(acl)).closedToWrites
        #expect(changed.closedToWrites == changed)
        #expect(first.confined(changed) == first.confined(acl))
        #expect(first.confined(first.confined(acl)) == first.confined(acl))
        #expect(
            Undoing(try policy("{a: {path: /a}}", "off"), hasNotes: true).acl(of: "/a", changed)
                == acl)
        // Apache ZooKeeper accepts a digest only with one colon.
        #expect(acl.notes.allSatisfy { $0.identity.id.description.count { $0 == ":" } == 1 })
    }

    @Test func `a password that the administrator has removed stays away`() throws {
        let rule = try policy("{a: {path: /a}}").confinements[0]
        let leaked = entry("digest", "u:p=")
        #expect(rule.confined(rule.confined(ACL.open + [leaked]).filter { $0 != leaked }) == [own])
    }

    @Test func `a reader reads only what everyone could`() throws {
        let both = try policy("{a: {path: [/a, /b]}}", "{a: {path: [/b, /a]}, r: {reads: a}}")
        #expect(both.pending.contains("a"))
        #expect(
            both.confined(ACL.open, at: "/b/c", for: []).withoutNotes == [
                own, entry("x509", "CN=r", .read),
            ])
        #expect(both.confined([own], at: "/a", for: []) == [own])
    }

    @Test func `a former path protects the new znodes of its application`() throws {
        let moved = try policy("{a: {path: /a}}", "{a: {path: /b}}")
        #expect(moved.confined(ACL.open, at: "/a/x", for: [own.identity]).withoutNotes == [own])
        #expect(moved.confined(ACL.open, at: "/a/x", for: []) == ACL.open)
        #expect(
            moved.changed(to: .off).confined(ACL.open, at: "/a/x", for: [own.identity]) == ACL.open)
        #expect(
            try policy("{a: {path: /a}}", "{a: {path: /b}}", "{a: {path: /a}}").former.map(\.paths)
                == [["/b"]])
    }

    @Test func `ACLs without notes open only where an application was`() throws {
        let rule = Undoing(try policy("{a: {path: /t/a}}", "off"), hasNotes: false)
        #expect(
            rule.acl(of: "/t/a/x", [own]) == ACL.open
                && rule.acl(of: "/t", ACL.readOnly) == ACL.open)
        #expect(rule.acl(of: "/other", [own]) == [own])
        #expect(rule.acl(of: "/zookeeper/config", ACL.readOnly) == ACL.readOnly)
    }

    @Test func `a busy subtree does not hide the use of another`() {
        var uses = UsedRights()
        uses.add(.init(.read, "/other"))
        uses.add(.init(.read, "/teams/b/x"))
        for number in 0..<100 { uses.add(.init(.read, "/teams/a/\(number)")) }
        #expect(uses.all.count == 5 && uses.all.prefix(2).map(\.path) == ["/other", "/teams/b/x"])
        #expect(UsedRights(uses.json).all == uses.all)
    }
}
