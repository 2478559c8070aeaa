// Each file of the state with each fault, and updates that fail at each of their steps.

import EnsemblePlan
import Messages
import ServerHosts
import Simulation
import Specs
import Storage
import Testing

@testable import Ensembles

private let folder = EnsembleFolder("a", home: "/home")
private let names = StateFile.all(with: ["held-1"]).map(\.name).filter { $0 != "removed" }

/// Returns a state that has each file, with other values for each age.
private func sample(_ age: Int) throws -> EnsembleState {
    func spec(_ count: Int) -> EnsembleSpec {
        EnsembleRecord.spec(EnsembleRecord.text(of: .local(name: "a", count: count)), name: "a")
    }
    var state = EnsembleState(folder: folder)
    let key = RecoveryKey()
    state.begin(spec(age), startsAll: true)
    state.wanted = spec(age + 1)
    state.formerIdentities = [state.randomIdentity()]
    state.hasBegun = true
    state.authority = try AuthorityRecord(ensemble: "a", now: 1_800_000_000)
    state.certificates = [
        .init(name: "shop", start: 0, end: 9, issuer: "1", serial: "2", revoked: age > 1)
    ]
    state.holds = [1: age > 1 ? .stopped : .paused]
    state.repairs.attempts = [Double(age)]
    state.former = spec(age).servers
    state.leftovers = [age, 10]
    state.beginRecovery(noting: "{}")
    state.successors = spec(age).servers
    state.restore = .init("before-\(age)", [1, 2], nil)
    state.hasCopies = age > 1
    state.backupSite = .init(host: "h", launcher: "/l", folder: "/b", since: Int64(age))
    state.specFile = "/\(age).yaml"
    state.backups = ["/\(age)"]
    state.recoveryKey = key
    state.record = try JSONFile.text(
        SealedRecord(
            .init(files: [:], login: []), of: "a", generation: 1, time: 0, writer: "", key: key))
    return state
}

/// A folder in memory.
private struct Disk {
    let files = SimulatedFileSystem()
    let store: StateStore

    init(_ texts: StateTexts = [:]) throws {
        store = StateStore(folder, in: files)
        for name in ["tls", "secret"] { try files.makeDirectory("\(folder.path)/\(name)") }
        for (name, text) in texts { files.install(Array(text.utf8), at: "\(folder.path)/\(name)") }
    }

    subscript(name: String) -> String? {
        files.content(of: "\(folder.path)/\(name)").map { String(decoding: $0, as: UTF8.self) }
    }

    /// Updates the folder alone, and returns its files.
    @discardableResult
    func update(_ edit: (inout EnsembleState) -> Void) throws -> StateTexts {
        try store.commit { try $0.texts(after: edit) }
        return try store.reading().found
    }
}

/// The files of one folder at two times, and its present state.
private let history = Result {
    let disk = try Disk()
    let states = try [sample(1), sample(2)]
    return (
        older: try disk.update { $0 = states[0] }, present: try disk.update { $0 = states[1] },
        state: states[1]
    )
}

enum FileFault: CaseIterable {
    case missing, empty, cut, cutAtLine, zeroed, older

    fileprivate func text(of name: String) throws -> String? {
        let text = try history.get().present[name] ?? ""
        return switch self {
        case .missing: nil
        case .empty: ""
        case .cut: String(text.prefix(text.count / 2))
        case .cutAtLine: text.split(separator: "\n").dropLast().map { $0 + "\n" }.joined()
        case .zeroed: "\0\0\0"
        case .older: try history.get().older[name]
        }
    }

    /// The files that an earlier release or a person can leave like this on purpose.
    fileprivate var believed: [String] {
        switch self {
        case .missing: ["held-1", "identity.next", "operator", "successors", "copies", "wanted"]
        case .older: ["held-1", "repairs.json", "leftovers", "copies", "spec", "backups"]
        case .empty, .cut, .cutAtLine: ["leftovers"]
        case .zeroed: []
        }
    }
}

@Suite struct StateStoreTests {
    @Test(arguments: names + ["state.json"], FileFault.allCases)
    func `a faulty file heals, and its content is kept`(name: String, fault: FileFault) throws {
        let (_, present, state) = try history.get()
        try #require(present[name] != nil, "the sample needs a value for this file")
        var texts = present
        texts[name] = try fault.text(of: name)
        let disk = try Disk(texts)
        let isBelieved = fault.believed.contains(name)
        #expect(try (disk.store.read() == state) != isBelieved)
        try disk.store.heal()
        #expect(names.allSatisfy { disk[$0] == (isBelieved ? texts : present)[$0] })
        let isKept = !isBelieved && texts != present && (name, fault) != ("state.json", .older)
        #expect(disk[name + ".damaged"] == (isKept ? texts[name] : nil))
    }

    @Test func `an interrupted repair still moves the damaged files aside`() throws {
        let present = try history.get().present
        let damaged = ["identity": "\0", "launcher": "\0"]
        for count in 0... {
            let disk = try Disk(present.merging(damaged) { $1 })
            disk.files.fail(after: count, with: .error(.noSpace))
            let isDone = (try? disk.store.commit(\.texts)) != nil
            disk.files.cancelFault()
            try disk.store.heal()
            for (name, text) in damaged {
                #expect(
                    disk[name] == present[name] && disk[name + ".damaged"] == text,
                    "\(name), after \(count) changes")
            }
            if isDone { break }
        }
    }

    @Test(
        arguments: Set(names).subtracting(["begun", "copies", "leftovers"]).sorted(),
        [FileFault.empty, .zeroed])
    func `without a copy, damage is put aside or refused with advice that works`(
        name: String, fault: FileFault
    ) throws {
        var texts = try history.get().present
        texts["state.json"] = nil
        texts[name] = try fault.text(of: name)
        let disk = try Disk(texts)
        let path = "\(folder.path)/\(name)"
        do { try disk.store.heal() } catch {
            #expect(
                "\(error)".contains("mv \(path) \(path).damaged") && !"\(error)".contains("rm "))
            #expect(throws: LauncherError.self) { try disk.update { $0.hasCopies = false } }
            try disk.files.rename(path, to: path + ".damaged")
            try disk.store.heal()
        }
        #expect(disk[name + ".damaged"] == texts[name])
        #expect(names.allSatisfy { $0 == name || disk[$0] == texts[$0] })
    }

    @Test(arguments: names + ["state.json"])
    func `a file of a later release is refused, and stays`(name: String) throws {
        let isSpec = StateFile.named(name)?.traits.contains(.spec) == true
        for text in isSpec
            ? ["runtime process\nversion 2\n", "runtime cloud\n"] : [#"{"version": 2}"#]
        {
            let disk = try Disk(history.get().present.merging([name: text]) { $1 })
            let error = #expect(throws: LauncherError.self) {
                try disk.update { $0.hasCopies = false }
            }
            #expect(
                error?.description.hasSuffix("\(name) is from a later release. Upgrade aviary here")
                    == true)
            #expect(disk[name] == text)
        }
    }

    @Test func `an update keeps what this release does not know`() throws {
        let disk = try Disk([
            "launcher":
                "runtime ssh\nssh jump=j\nlater a\nserver 1 h participant 1 2 4 3\nrack 1 r\n",
            "repairs.json": #"{"attempts":[],"later":1}"#,
            "tls/issued.json": #"[{"name":"a","start":0,"end":1,"issuer":"i","later":1}]"#,
        ])
        try disk.update {
            $0.spec?.supervise = true
            $0.repairs.failure = "no room"
            $0.certificates.append(.init(name: "b", start: 0, end: 1, issuer: "i"))
        }
        for (name, parts) in [
            "launcher": ["\nssh jump=j\nlater a\nrack 1 r\n", "supervise true"],
            "repairs.json": [#""later":1"#, "no room"],
            "tls/issued.json": [#""later":1"#, #""b""#],
        ] { #expect(parts.allSatisfy { disk[name]?.contains($0) == true }, "\(disk[name] ?? "")") }
    }

    @Test func `an earlier release can go back to an earlier spec`() throws {
        let first = EnsembleRecord.text(of: .local(name: "a", count: 1))
        var texts = try Disk(["launcher": first]).update { $0.spec = .local(name: "a", count: 3) }
        texts["launcher"] = first
        #expect(try Disk(texts).store.read().spec?.servers.count == 1)
    }

    @Test(arguments: [SimulatedFileSystem.Fault.crash, .error(.noSpace)])
    func `an update is whole or not at all, and a failed one throws`(
        fault: SimulatedFileSystem.Fault
    ) throws {
        let texts = try Disk().update {
            $0.spec = .local(name: "a", count: 1)
            $0.wanted = $0.spec
        }
        func edit(_ state: inout EnsembleState) {
            state.spec?.supervise = true
            state.wanted = nil
            state.holds[1] = .paused
        }
        let old = try Disk(texts).store.read()
        var new = old
        edit(&new)
        var results: Set<Bool> = []
        for count in 0... {
            let disk = try Disk(texts)
            disk.files.fail(after: count, with: fault)
            let isDone = (try? disk.store.update(edit)) != nil
            disk.files.cancelFault()
            disk.files.crash(seed: UInt64(count))
            let found = try disk.store.read()
            #expect(found == new || found == old && !isDone, "after \(count) changes")
            try disk.store.heal()
            // An earlier release reads only the files.
            #expect(
                try Disk(disk.store.reading().found.filter { $0.key != "state.json" }).store.read()
                    == found)
            if isDone { break }
            results.insert(found == new)
        }
        #expect(results == [false, true])
    }
}
