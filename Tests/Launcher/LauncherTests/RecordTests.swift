import Foundation
import Testing

@testable import Ensembles

@Suite struct RecordTests {
    private let base: StateTexts = ["launcher": "1", "tls/ca.json": "old", "identity": "a"]

    @Test func `a record opens only with its key and its generation`() throws {
        let (key, content) = (RecoveryKey(), SealedRecord.Content(files: base, login: []))
        let text = try JSONFile.text(
            SealedRecord(content, of: "orders", generation: 7, time: 0, writer: "", key: key))
        func read(_ text: String) throws -> SealedRecord {
            try #require(SealedRecord(text))
        }
        #expect(try read(text).open(with: RecoveryKey("note\r\n \(key.text) more")) == content)
        #expect(try read(text).plain == ["identity": "a"])
        #expect(try read(text).open(with: RecoveryKey()) == nil)
        #expect(try read(text.replacing(" : 7,", with: " : 8,")).open(with: key) == nil)
        #expect(RecoveryKey(String(key.text.dropLast(5))) == nil)
        #expect(StateText.isNewer(#"{"version": 2}"#, isSpec: false))
    }
}

private func simulate(_ seeds: ClosedRange<Int>) throws {
    for seed in seeds {
        var simulation = try RecordSimulation(seed: seed)
        try simulation.run()
    }
}

@Test func `machines that share a record lose no update`() throws {
    try simulate(1...(Int(ProcessInfo.processInfo.environment["RECORD_SEEDS"] ?? "") ?? 50))
}

@Test(arguments: RecordMutant.allCases)
func `each mutant of the record is noticed`(mutant: RecordMutant) {
    RecordMutant.$current.withValue(mutant) {
        _ = #expect(throws: RecordSimulation.Failure.self) { try simulate(1...500) }
    }
}

@Test func `all recovery keys in a note are found`() {
    let keys = [RecoveryKey(), RecoveryKey()]
    #expect(
        RecoveryKey.all(in: "old: \(keys[0].text)aviary-key-1:cut\nnew: \(keys[1].text)") == keys)
}
