// The files of an exported tree: every name, ACL and difference.

import AviaryJute
import AviaryRecords
import EnsemblePlan
import Testing

@testable import TreeFiles

@Test(arguments: [
    ("config.yaml", "config.yaml"), ("with space", "with space"), ("zoë ☃ 🐦", "zoë ☃ 🐦"),
    ("100%", "100%25"), (".git", "%2Egit"), ("@acl", "%40acl"), ("a@b.c", "a@b.c"),
    ("\u{1}\u{7f}", "%01%7F"), ("+", "+"),
])
func `a file has the name of its znode, but for a few characters`(name: String, file: String) {
    #expect(ZnodeFileName.path(of: ByteString(name)) == file)
    #expect(ZnodeFileName.name(of: file) == ByteString(name))
}

@Test func `a name that is no text is escaped`() {
    let name = ByteString([0x61, 0xff, 0x2f &+ 1])
    #expect(ZnodeFileName.path(of: name) == "a%FF0")
    #expect(ZnodeFileName.name(of: "a%FF0") == name)
}

@Test(arguments: [1, 253, 254, 255, 256, 508, 509, 2000])
func `a long name continues in a directory`(length: Int) {
    for text in ["x", "é", ".", "%"] {
        let name = ByteString(String(repeating: text, count: length))
        let path = ZnodeFileName.path(of: name)
        #expect(path.split(separator: "/").allSatisfy { $0.utf8.count <= 255 })
        #expect(path.split(separator: "/").dropLast().allSatisfy { $0.hasSuffix("%") })
        #expect(ZnodeFileName.name(of: path) == name)
    }
}

@Test(arguments: ["100%", "%4", "%zz", "%41", "%2e", "%+1", "a%/b"])
func `no two files stand for the same znode`(file: String) {
    #expect(ZnodeFileName.name(of: file) == nil)
}

@Test func `an ACL survives as text`() throws {
    let acl = [
        ACL(permissions: .all, identity: .anyone),
        ACL(permissions: [.read, .create], identity: Identity(scheme: "x509", id: "CN=a, O=b:c")),
        ACL(permissions: [], identity: Identity(scheme: "ip", id: "10.0.0.0/8")),
        ACL(permissions: Permissions(rawValue: 63), identity: Identity(scheme: "sasl", id: "a%\n")),
    ]
    let text = ACLFile.text(of: acl)
    #expect(
        text == """
            world:anyone:cdrwa
            x509:CN=a, O=b:c:cr
            ip:10.0.0.0/8:
            sasl:a%25%0A:63

            """)
    #expect(try ACLFile.parse(Array(text.utf8)) == acl)
    let edited = "\u{feff}# who may read\r\n\r\n  world:anyone:r \r\n"
    #expect(try ACLFile.parse(Array(edited.utf8)) == ACL.readOnly)
}

@Test(arguments: [
    ("", "has no entry"), ("world:anyone", "not scheme:id:permissions"),
    ("world:anyone:rx", "has the permission x"), ("auth::cdrwa", "digest:USER:HASH"),
    ("digest:50%:r", "write %25 for a %"),
])
func `a mistake in an ACL is explained`(text: String, words: String) {
    #expect { try ACLFile.parse(Array(text.utf8)) } throws: { error in
        (error as? ACLFile.Mistake)?.text.contains(words) ?? false
    }
}

@Test func `only what differs is written`() {
    let stat = Stat(StatPersisted(), dataLength: 1, numChildren: 0)
    let found = ZnodeFound(data: [1], acl: ACL.open, stat: stat, children: [])
    func edits(_ data: [UInt8]?, _ acl: [ACL]?) -> [ZnodeEdit] {
        ZnodeEdit.edits(from: found, to: ZnodeOnDisk(data: data), acl: acl)
    }
    #expect(edits([1], nil).isEmpty)
    #expect(edits([1], ACL.open).isEmpty)
    #expect(edits([], nil) == [.setData([])])
    #expect(edits(nil, ACL.readOnly) == [.setACL(ACL.readOnly), .setData(nil)])
    let new = ZnodeEdit.edits(from: nil, to: ZnodeOnDisk(data: nil), acl: nil)
    #expect(new == [.create(data: nil, acl: ACL.open)])
}

@Test func `a walk visits a parent before its children and keeps their order`() {
    var pending = PendingZnodes<String, Int>()
    pending.add([5, 6], of: "b")
    pending.add([], of: "empty")
    pending.add([1, 2, 3, 4], of: "a")
    #expect(pending.next(3).map(\.child) == [1, 2, 3])
    let rest = pending.next(10)
    #expect(rest.map(\.child) == [4, 5, 6] && rest.map(\.parent) == ["a", "b", "b"])
    #expect(pending.isEmpty && pending.next(1).isEmpty)
}
