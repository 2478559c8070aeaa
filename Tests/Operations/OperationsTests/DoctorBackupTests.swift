// What the doctor says about backups.

import Testing

@testable import EnsembleDoctor

/// Returns the only finding after this change to the facts of a healthy ensemble; nil for none.
private func finding(_ change: (inout DoctorFacts) -> Void) throws -> Finding? {
    var facts = DoctorTests.healthy
    change(&facts)
    let found = Doctor.examine(facts)
    #expect(found.count <= 1)
    return found.first
}

@Test func `a missing backup is a hint, because ensembles for tests need none`() throws {
    let missing = try #require(try finding { $0.backup = .missing })
    #expect(missing.severity == .hint)
    #expect(missing.remedy.plainText == "aviary backup DIR --ensemble local")
    let external = try finding { ($0.backup, $0.specFile) = (.missing, "zk.yaml") }
    #expect(external?.remedy.plainText == "aviary backup DIR --spec zk.yaml")
}

@Test func `an observer that is no member is probably a backup on another machine`() throws {
    #expect(try finding { ($0.backup, $0.hasUnknownObserver) = (.missing, true) } == nil)
    // The backup of this machine should run nevertheless.
    let stopped = try finding {
        let backup = BackupFact.stopped(folder: "/b", options: "--keep 7d --command 'cat >/c'")
        ($0.backup, $0.hasUnknownObserver) = (backup, true)
    }
    #expect(stopped?.severity == .warning)
    // Without its limit, the backup would grow without end.
    #expect(
        stopped?.remedy.plainText
            == "aviary backup /b --ensemble local --keep 7d --command 'cat >/c'")
}
