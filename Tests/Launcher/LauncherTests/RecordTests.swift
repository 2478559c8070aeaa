import Testing

@testable import Ensembles

@Suite struct RecordTests {
    private let base: RecordFiles = ["launcher": "1", "tls/ca.json": "old", "identity": "a"]

    @Test func `two machines keep their edits of different groups`() {
        var (own, other) = (base, base)
        (own["held-1"], other["tls/ca.json"]) = ("stopped", "new")
        let merged = own.updated(from: base, to: other)
        #expect(merged["held-1"] == "stopped" && merged["tls/ca.json"] == "new")
    }

    @Test func `an open change of an old folder does not outlive a newer spec`() {
        var (own, other) = (base, base)
        (own["wanted"], other["launcher"]) = ("3", "2")
        #expect(own.updated(from: base, to: other) == other)
        #expect(own.updated(from: nil, to: base) == base)
    }

    @Test func `a deleted CA comes back`() {
        #expect(["launcher": "1"].updated(from: base, to: base) == base)
    }

    @Test func `a record opens only with its key and its generation`() throws {
        let (key, content) = (RecoveryKey(), SealedRecord.Content(files: base, login: []))
        let text = try JSONFile.text(
            SealedRecord(content, of: "orders", generation: 7, time: 0, writer: "", key: key))
        func read(_ text: String) throws -> SealedRecord {
            try #require(try SealedRecord.read(text, from: "here"))
        }
        #expect(try read(text).open(with: RecoveryKey("note\r\n \(key.text) more")) == content)
        #expect(try read(text).plain == ["identity": "a"])
        #expect(try read(text).open(with: RecoveryKey()) == nil)
        #expect(try read(text.replacing(" : 7,", with: " : 8,")).open(with: key) == nil)
        #expect(RecoveryKey(String(key.text.dropLast(5))) == nil)
        #expect(throws: (any Error).self) {
            try SealedRecord.read(#"{"version": 2}"#, from: "here")
        }
    }
}
