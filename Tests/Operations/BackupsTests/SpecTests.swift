// The key `backup`, and the decisions of its keeper.

import Ensembles
import Specs
import Testing

@testable import Backups

private func parsed(_ text: String) -> (spec: EnsembleSpec?, problems: [SpecProblem]) {
    SpecParser.parse(text, file: "spec", defaultName: "a")
}

@Test(arguments: [
    "/my backup", "{folder: /b, keep: 7d, trial: 1m30s}", #"{command: 'a "b" \ # ä', rotate: 5m}"#,
])
func `the key survives the record and the printed spec`(value: String) throws {
    let spec = try #require(parsed("servers: 3\nbackup: \(value)").spec)
    #expect(spec.backup != nil && parsed(spec.yaml).spec?.backup == spec.backup)
    #expect(EnsembleRecord.spec(EnsembleRecord.text(of: spec), name: "a").backup == spec.backup)
}

@Test(arguments: [
    ("here", "must begin with /"), ("{trial: 1h}", "needs a folder or a command"),
    ("{folder: /b, keep: 7}", "must be a duration"), ("{command: cat, keep: 7d}", "keep needs"),
    ("{folder: /b, rotate: 1h}", "rotate needs"), ("{command: ' '}", "must not be empty"),
    ("/b\nruntime: external", "that the launcher starts"),
])
func `a wrong key is refused`(value: String, words: String) {
    #expect(parsed("servers: 3\nbackup: \(value)").problems.contains { $0.message.contains(words) })
}

@Test func `a difference does not show the command`() {
    var new = BackupSpec()
    new.command = "store --password secret"
    #expect(BackupSpec.differences(nil, new).text == "backup command set")
}

@Test func `the delay grows until the key changes or the backup has run for long`() {
    var starts = BackupStarts()
    func due(_ seconds: Range<Int>, _ folder: String?, isRunning: Bool = false) -> [Int] {
        let spec = folder.map { BackupSpec(folder: $0) }
        return seconds.filter { starts.isDue(spec, isRunning: isRunning, now: Double($0)) }
    }
    #expect(due(0..<200, "/a") == [0, 1, 3, 7, 15, 31, 63, 123, 183])
    #expect(due(200..<210, "/b") == [200, 201, 203, 207])
    #expect(due(210..<300, "/b", isRunning: true).isEmpty)
    #expect(due(300..<305, "/b") == [300, 301, 303])
    #expect(due(305..<400, nil).isEmpty)
}

@Test func `only a command for an object store gets a new stream by default`() {
    let uploads = [
        "rclone rcat s:b/x", "zstd | /usr/bin/aws s3 cp - s3://b/x", "sh -c 'mc pipe b/x'",
    ]
    #expect(uploads.allSatisfy { BackupSpec.usualInterval(of: $0) == 300_000 })
    let files = ["cat > all.tar", "zstd > /mnt/aws.tar.zst", "tar -x -C /copy"]
    #expect(files.allSatisfy { BackupSpec.usualInterval(of: $0) == nil })
}

@Test func `a command that reads and then fails has delivered nothing`() {
    var delivery = StreamDelivery()
    delivery.stored(upTo: 1)
    delivery.read(upTo: 2)
    #expect(delivery.time == 2)
    delivery.failed("no bucket")
    delivery.read(upTo: 3)
    #expect(delivery.time == 1)
    delivery.stored(upTo: 4)
    #expect(delivery.time == 4 && delivery.problem == nil)
}
