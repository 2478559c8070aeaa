import ServerCore
import Testing

@testable import Kubernetes

struct SecretDelayTests {
    private static func secret(_ letter: String) throws -> ServerSecret {
        try ServerSecret(String(repeating: letter, count: 32), file: "")
    }

    @Test func `a pod waits until the backup has the secret`() throws {
        let (old, new) = (try Self.secret("a"), try Self.secret("b"))
        var delay = SecretDelay()
        let notes = [nil, "1 0 1", "1 0 1 \(old.id)", "1 0 1 \(new.id)"]
        let held = notes.map { delay.holds(new, for: $0.flatMap(BackupNote.init), now: 0) }
        #expect(held == [false, true, true, false])
    }

    @Test func `a backup that does not run delays each secret for a limited time`() throws {
        let (first, second) = (try Self.secret("a"), try Self.secret("b"))
        let (note, end) = (BackupNote("1 0 1"), SecretDelay.patience)
        var delay = SecretDelay()
        let held = [(first, 0), (first, end - 1), (first, end), (second, end), (second, 2 * end)]
            .map { delay.holds($0.0, for: note, now: $0.1) }
        #expect(held == [true, true, false, true, false])
    }

    @Test func `a note keeps the id of the secret`() throws {
        var note = BackupNote(complete: 1, tried: 2, hasPassed: true)
        note.secret = try Self.secret("a").id
        #expect(BackupNote(note.text) == note)
    }
}
