// Tests for programs that hang, end without output or are collected by another thread, for merged
// logs, and for the purge of an ensemble.

import AviaryRecords
import Dispatch
import Foundation
import Storage
import SystemCalls
import Testing

@testable import Ensembles
@testable import ServerHosts
@testable import ServerProbes
@testable import Specs

/// Runs the body with a new folder, which is deleted afterwards.
private func withFolder(_ body: (String) throws -> Void) throws {
    let path = NSTemporaryDirectory() + "aviary-command-\(UInt64.random(in: 0 ... .max))"
    defer { try? FileManager.default.removeItem(atPath: path) }
    try POSIXFileSystem().makeDirectory(path)
    try body(path)
}

@Test func `a program that hangs is killed after the time limit`() {
    var output = ""
    // On a busy machine, the program may not have begun after the shorter times.
    for seconds in [0.3, 5, 20] where output.isEmpty {
        let begun = MonotonicClock.seconds()
        let result = Command.run(["sh", "-c", "echo so far; sleep 100"], seconds: seconds)
        #expect(result.code == 124)
        #expect(result.complaint == "still running after \(Int(seconds)) s")
        #expect(MonotonicClock.seconds() - begun < 60)
        output = result.output
    }
    #expect(output == "so far\n")
}

@Test func `a background child that keeps the output open does not hide the exit code`() {
    var code: Int32 = 124
    // On a busy machine, the shell may not have ended after the shorter times.
    for seconds in [1.0, 5, 20] where code == 124 {
        code = Command.run(["sh", "-c", "sleep 60 & exit 4"], seconds: seconds).code
    }
    #expect(code == 4)
}

@Test func `an exit code is not lost when another thread collects all children`() {
    let isOver = DispatchSemaphore(value: 0)
    DispatchQueue.global().async {
        while isOver.wait(timeout: .now()) == .timedOut { ProcessEnding.reap() }
        isOver.signal()
    }
    for _ in 0..<20 { #expect(Command.run(["sh", "-c", "exit 3"]).code == 3) }
    isOver.signal()
    MonotonicClock.sleep(milliseconds: 20)
}

@Test func `sending to a program that does not read ends after the time limit`() {
    guard let child = ChildProgram(["sleep", "60"], input: -1) else {
        Issue.record("sleep cannot be started")
        return
    }
    let bytes = [UInt8](repeating: 0, count: 1 << 20)
    #expect(!StreamSocket.sendAll(bytes, to: child.input, seconds: 0.3))
}

@Test func `sending to a program that has ended fails without a signal`() {
    guard let child = ChildProgram(["true"], input: -1) else {
        Issue.record("true cannot be started")
        return
    }
    let isHeard = (0..<60_000).contains { _ in
        MonotonicClock.sleep(milliseconds: 1)
        return !StreamSocket.sendAll([1], to: child.input, seconds: 60)
    }
    #expect(isHeard)
}

@Test func `a host is never taken for an ssh option, and options of the spec come first`() {
    var settings = SSHSettings()
    settings.options = ["ServerAliveInterval=60"]
    let words = HostConnection.ssh("zk1", settings)
    #expect(words.suffix(2) == ["--", "zk1"])
    let own = words.firstIndex(of: "ServerAliveInterval=60") ?? .max
    #expect(own < words.firstIndex(of: "ServerAliveInterval=5") ?? 0)
}

@Test func `a host that connects but does not answer gives an error with a command`() {
    let program = HostProgram("/bin/sh", directory: "/tmp")
    let words = ["sh", "-c", "exec sleep 60", "zk1"]
    let error = #expect(throws: HostConnection.Refusal.self) {
        _ = try HostConnection.greeted(words, program, "zk1", seconds: 1)
    }
    #expect(error?.text.contains("Check whether 'sh -c exec sleep 60 zk1 true' works") == true)
    #expect(error?.isMissing == false)
}

@Test func `a sum that is too large becomes the largest number`() {
    #expect(Int.sum(nil, 2) == 2 && Int.sum(3, -5) == 3)
    #expect(Int.sum(.max, 1) == .max && Int.sum(.max, .max) == .max)
}

@Test func `merged logs are ordered by time, whatever the size of a chunk`() throws {
    try withFolder { folder throws in
        let spec = EnsembleSpec.local(name: "one", count: 2)
        let servers = ServerFolder.all(of: spec, in: folder)
        func line(_ number: Int) -> String {
            let digits = String(number)
            let zeros = String(repeating: "0", count: 6 - digits.count)
            return "2026-11-21 12:00:\(zeros + digits)"
        }
        for (place, server) in servers.enumerated() {
            try POSIXFileSystem().makeDirectory(server.path)
            // The second server has few lines, all in the middle of the first one's, and a stack
            // trace.
            let numbers = place == 0 ? Array(0..<400) : Array(200..<204)
            let text = numbers.map { line($0) + " \(place)\n" + (place == 1 ? "\tat x\n" : "") }
            try AtomicFile.write(
                Array(text.joined().utf8), to: server.logPath, in: POSIXFileSystem())
        }
        var log = MergedLog(servers, isColoured: false, fromStart: true, chunkSize: 256)
        var all: [LogLine] = []
        while true {
            let lines = log.newLines()
            if lines.isEmpty { break }
            all += lines
        }
        #expect(all.count == 408)
        let times = all.map(\.content).filter { $0.hasPrefix("2026") }.map { $0.prefix(23) }
        #expect(times == times.sorted())
        let stack = try #require(all.firstIndex { $0.content == "\tat x" })
        #expect(all[stack - 1].id == 2)
        // The log is cut off and starts again: new lines still appear.
        try AtomicFile.write(
            Array("\(line(500)) new\n".utf8), to: servers[0].logPath, in: POSIXFileSystem())
        #expect(log.newLines().map(\.content) == ["\(line(500)) new"])
        #expect(log.newLines().isEmpty)
    }
}

@Test func `a purge deletes only the ensemble's own data in chosen directories`() throws {
    try withFolder { home throws in
        let folder = EnsembleHome(home + "/home").folder("one")
        var spec = EnsembleSpec.local(name: "one", count: 2)
        for place in 0..<2 { spec.servers[place].dataDir = "\(home)/disk\(place + 1)" }
        try folder.store.update { $0.spec = spec }
        try folder.store.update { $0.identity = $0.randomIdentity() }
        let fileSystem = POSIXFileSystem()
        for (place, owner) in [try folder.state.identity, "two.0123"].enumerated() {
            let directory = "\(home)/disk\(place + 1)"
            try fileSystem.makeDirectory(directory + "/version-2")
            try LauncherFile.write("x", to: directory + "/version-2/log.1")
            try LauncherFile.write("x", to: directory + "/mine")
            try DataIdentity(
                ensemble: owner, server: ServerID(Int64(place + 1)), directory: directory
            ).write(in: directory, of: fileSystem)
        }
        let left = try ManagedEnsemble(spec, in: folder, binary: "").purge()
        #expect(left.count == 1 && left[0].contains("disk2 of server 2 stays"))
        #expect(try fileSystem.list(home + "/disk1") == ["mine"])
        #expect(try fileSystem.exists(home + "/disk2/version-2/log.1"))
        #expect(folder.store.isGone)
    }
}

@Test(arguments: [
    ("servers: [{id: 1, dataDir: data}]", "dataDir must begin with /"),
    (
        "servers: [{id: 1, dataDir: /d}, {id: 2, dataLogDir: /d/}, {id: 3}]",
        "Servers 1 and 2 of one host have the same directory"
    ),
    ("runtime: ssh\nservers: [{id: 1, host: -oProxyCommand=x}]", "host must not begin with -"),
    ("runtime: docker\ndocker: {image: --privileged}\nservers: 3", "image must not begin with -"),
])
func `relative or shared directories and names like options are refused`(
    text: String, problem: String
) {
    let (_, problems) = SpecParser.parse(text, file: "x.yaml", defaultName: "x")
    #expect(problems.contains { $0.message.contains(problem) }, "\(problems)")
}

@Test func `servers on different hosts may have the same directory`() {
    let (spec, problems) = SpecParser.parse(
        "runtime: ssh\nservers: [{id: 1, host: a, dataDir: /d}, {id: 2, host: b, dataDir: /d}, "
            + "{id: 3, host: c, dataDir: /d}]", file: "x.yaml", defaultName: "x")
    #expect(spec != nil && problems.isEmpty)
}
