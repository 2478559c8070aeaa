// Two operators, a standby supervisor and three hosts share one record, through crashes, full disks and
// old folders.

import AviaryRecords
import Simulation

@testable import Ensembles

struct RecordSimulation {
    struct Failure: Error { let text: String }
    private typealias Generation = RecordPlanner.Generation

    private struct Folder {
        var files: StateTexts
        var base: Generation?
        var key = 0
    }

    private struct Host {
        var record: Generation?
        var key = 0
        var isUp = true
        var isFull = false
    }

    /// The files that must change together.
    private static let groups = [["launcher", "copies"], ["repairs.json"], ["begun"]]
    private static let certificates = "tls/issued.json"

    private let seed: Int
    private var random: SeededGenerator
    private var time: Int64 = 0
    private var hosts = [Host](repeating: Host(), count: 3)
    private var folders: [Folder] = []
    private var oldCopies: [Folder] = []
    /// Each version of a group that a machine has written, with the version that it has edited.
    private var parents: [[String?]: [String?]] = [:]
    /// The files of the last update that has reached most hosts.
    private var confirmed = StateTexts()
    private var hasUnknownFile = false

    init(seed: Int) throws {
        self.seed = seed
        random = SeededGenerator(seed: UInt64(seed))
        for name in ["identity", "launcher", "repairs.json", "begun"] {
            confirmed[name] = text(for: name)
        }
        for group in Self.groups { parents[group.map { confirmed[$0] }] = [] }
        folders = [Folder](repeating: Folder(files: confirmed), count: 3)
        try settle()
    }

    mutating func run() throws {
        for _ in 0..<40 {
            let one = draw(3)
            switch draw(40) {
            case 0..<7: hosts[one].isUp = draw(2) == 0
            case 7..<10: hosts[one].isFull = draw(2) == 0
            case 10: oldCopies.append(folders[one])
            case 11: folders[one] = oldCopies.popLast() ?? folders[one]
            case 12: try letOtherReleaseWrite()
            case 13: try recover(from: one)
            // The standby only follows, and notes where the backup is.
            case 14..<18: try synchronize(2)
            case 18: try update(2, "begun")
            case 19..<21: try update(draw(2), Self.certificates)
            default: try update(draw(2), ["launcher", "copies", "repairs.json"][one])
            }
        }
        try settle()
        try replaceKey()
    }

    private mutating func draw(_ count: Int) -> Int { Int.random(in: 0..<count, using: &random) }

    private func require(_ condition: Bool, _ text: String) throws {
        if !condition { throw Failure(text: "seed \(seed), at \(time): \(text)") }
    }

    /// Returns a valid text that no file has had.
    private mutating func text(for name: String) -> String {
        time += 1
        return switch name {
        case "identity": "a.\(1_000_000_000_000_000 + time)\n"
        case "launcher": "server 1 h participant 1 2 4 \(time)\n"
        default: #"{"failure":"\#(time)"}"#
        }
    }

    private func revoked(_ files: StateTexts) -> [IssuedCertificate] {
        JSONFile.value(files[Self.certificates]) ?? []
    }

    // MARK: Commands

    /// Does what `StateStore.update` does; the machine can crash, or find its disk full, at any step.
    private mutating func update(_ machine: Int, _ name: String) throws {
        let steps = draw(4) == 0 ? draw(4) : 99
        try synchronize(machine)
        let old = folders[machine].files
        var new = old
        new[name] = text(for: name)
        if name == Self.certificates {
            let entry = IssuedCertificate(
                name: "a", start: 0, end: 0, issuer: "", serial: "\(time)", revoked: true)
            new[name] = try JSONFile.text(revoked(old) + [entry])
        }
        for group in Self.groups where group.contains(name) {
            parents[group.map { new[$0] }] = group.map { old[$0] }
        }
        folders[machine].files = new
        try synchronize(machine, steps: steps)
        let isSaved = hosts.count { $0.record?.files[name] == new[name] } >= 2
        if isSaved { confirmed = new }
        try require(
            isSaved || steps < 99 || hosts.count { $0.isUp && !$0.isFull } < 2,
            "most hosts work, and lack the update")
    }

    /// Takes at most this many of the planner's steps.
    private mutating func synchronize(
        _ machine: Int, steps: Int = 99, among members: [Int] = [0, 1, 2]
    ) throws {
        var failed: Set<Int> = []
        for _ in 0..<steps {
            let folder = folders[machine]
            let seen = members.map { index in
                let host = hosts[index]
                return RecordPlanner.Host(
                    votes: 1, isWritable: host.isUp && !failed.contains(index),
                    record: host.isUp && host.key == folder.key ? host.record : nil,
                    hasOtherKey: host.isUp && host.key != folder.key)
            }
            switch RecordPlanner(files: folder.files, base: folder.base, hosts: seen).decide() {
            case .refuse: return
            case .done, .wait:
                if seen.count(where: { $0.record != nil }) >= 2 { try checkCurrent(folder.files) }
                return
            case .pull(let record, let files):
                try require(hasRevocations(files, of: folder.files), "a pull has lost a revocation")
                for group in Self.groups {
                    try require(
                        parents[group.map { files[$0] }] != nil,
                        "no operator has written these \(group)"
                    )
                }
                folders[machine] = Folder(files: files, base: record, key: folder.key)
            case .copy(let record, let host): write(record, to: members[host], folder.key, &failed)
            case .publish(let number, let files, let host):
                write(generation(number, files), to: members[host ?? 0], folder.key, &failed)
            }
        }
        try require(steps < 99, "the steps have no end")
    }

    private mutating func generation(_ number: Int64, _ files: StateTexts) -> Generation {
        time += 1
        return Generation(number: number, time: time, text: "", files: files)
    }

    private mutating func write(
        _ record: Generation, to host: Int, _ key: Int, _ failed: inout Set<Int>
    ) {
        if hosts[host].isFull {
            failed.insert(host)
        } else {
            hosts[host] = Host(record: record, key: key)
        }
    }

    // MARK: Checks

    private func hasRevocations(_ files: StateTexts, of other: StateTexts) -> Bool {
        files[Self.certificates] == other[Self.certificates]
            || Set(revoked(files)).isSuperset(of: revoked(other))
    }

    /// Requires that the files have each confirmed update, or an edit by a machine that has seen it.
    private func checkCurrent(_ files: StateTexts) throws {
        for group in Self.groups {
            let history = sequence(first: group.map { files[$0] }) { parents[$0] }
            try require(
                history.contains(group.map { confirmed[$0] }), "an update of \(group) is lost")
        }
        try require(files["identity"] == confirmed["identity"], "a former identity is back")
        try require(hasRevocations(files, of: confirmed), "a revocation is lost")
    }

    /// Mends all hosts, and requires that all copies become the same.
    private mutating func settle() throws {
        hosts = hosts.map { Host(record: $0.record, key: $0.key) }
        for machine in [0, 1, 2, 0, 1] { try synchronize(machine) }
        let all = folders.map(\.files) + hosts.map { $0.record?.files.known ?? [:] }
        try require(all.allSatisfy { $0 == all[0] }, "the copies differ")
        try require(
            !hasUnknownFile || hosts[0].record?.files["later"] != nil,
            "the file of a later release is lost")
    }

    // MARK: Rare events

    /// A later release adds a file, or an earlier one passes on the damage of its folder.
    private mutating func letOtherReleaseWrite() throws {
        try settle()
        guard let last = hosts[0].record else { return }
        var files = last.files
        switch draw(4) {
        case 0: files["later"] = "kept"
        case 1: files["repairs.json"] = nil
        case 2: files["repairs.json"] = ""
        default: files[Self.certificates] = "[]"
        }
        hasUnknownFile = files["later"] != nil
        hosts = [Host](repeating: Host(record: generation(last.number + 1, files)), count: 3)
        try settle()
    }

    /// The ensemble continues from one host; then the others return with their records.
    private mutating func recover(from host: Int) throws {
        hosts[host] = Host(record: hosts[host].record)
        try synchronize(0, among: [host])
        folders[0].files["identity"] = text(for: "identity")
        try synchronize(0, among: [host])
        confirmed = folders[0].files
        try settle()
    }

    /// A machine without the key adopts the hosts; the folders with the old key must leave them alone.
    private mutating func replaceKey() throws {
        hosts = [Host](repeating: Host(record: generation(1, confirmed), key: 1), count: 3)
        try synchronize(draw(3))
        try require(hosts.allSatisfy { $0.key == 1 }, "an old key has replaced the record")
    }
}
