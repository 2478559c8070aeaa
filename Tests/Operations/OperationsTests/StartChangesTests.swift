import Foundation
import Testing

@testable import ServerHosts
@testable import Takeover

/// What starts servers at the next boot while a takeover changes that, and after it has failed.
@Suite struct StartChangesTests {
    private enum Product { case apache, aviary }

    /// A host with two jobs of cron and two systemd units, which all start the same server.
    private final class Host {
        let root = NSTemporaryDirectory() + "boot-\(UInt64.random(in: 0 ... .max))"
        let units = ["a.service", "b.service"]
        var enabled: Set<String>
        /// The unit that runs the server.
        var own: String?

        init(enabled: Set<String>, own: String? = nil) throws {
            (self.enabled, self.own) = (enabled, own)
            for folder in ["run/systemd/system", "etc/systemd/system", "etc/cron.d"] {
                try FileManager.default.createDirectory(
                    atPath: "\(root)/\(folder)", withIntermediateDirectories: true)
            }
            try write("zoo.cfg", "dataDir=/data\n")
            let start = "/opt/zk/bin/zkServer.sh start \(root)/zoo.cfg\n"
            for job in ["1", "2"] { try write("etc/cron.d/\(job)", "@reboot root \(start)") }
            for unit in units {
                try write("etc/systemd/system/\(unit)", "[Service]\nExecStart=\(start)")
            }
        }

        deinit { try? FileManager.default.removeItem(atPath: root) }

        func write(_ path: String, _ text: String) throws {
            try text.write(toFile: "\(root)/\(path)", atomically: false, encoding: .utf8)
        }

        /// Prevents changes of a job or of a unit, also those of root.
        func block(_ path: String) throws {
            if path.hasSuffix(".d") { return try write("etc/systemd/system/\(path)", "") }
            try FileManager.default.createDirectory(
                atPath: "\(root)/etc/cron.d/.\(path).aviary/x", withIntermediateDirectories: true)
        }

        func unblock(_ path: String) throws {
            let place = path.hasSuffix(".d") ? "systemd/system/\(path)" : "cron.d/.\(path).aviary"
            try FileManager.default.removeItem(atPath: "\(root)/etc/\(place)")
        }

        var starts: OldStarts {
            let system = HostSystem(
                root: root, isRoot: true,
                run: { [enabled] words, _ in
                    let state = enabled.contains(words.last ?? "") ? "enabled" : "disabled"
                    return CommandResult(output: "UnitFileState=\(state)\n", errors: "", code: 0)
                }, flush: {})
            return OldStarts(
                configuration: root + "/zoo.cfg", port: 2181, unit: own, host: system)
        }

        func disable() throws {
            let aviary = ProcessImage(words: ["aviary", "server", root + "/zoo.cfg"])
            try starts.disable(for: aviary) { unit in
                UnitTakeover.text(aviary.words)
            }
        }

        /// What the next boot would start.
        var booted: [Product] {
            let jobs = ["1", "2"].flatMap { job in
                let text = try? String(contentsOfFile: "\(root)/etc/cron.d/\(job)", encoding: .utf8)
                return (text ?? "").split(separator: "\n").filter { $0.hasPrefix("@reboot") }
                    .map { $0.contains("zkServer.sh") ? Product.apache : .aviary }
            }
            return jobs
                + units.filter { enabled.contains($0) }.compactMap { unit in
                    let takeover = UnitTakeover(unit: unit, host: HostSystem(root: root))
                    guard takeover.isReplaced else { return .apache }
                    return takeover.startsAviary ? .aviary : nil
                }
        }
    }

    @Test(
        arguments: [
            (["a.service", "b.service"], nil), (["b.service"], nil), ([], nil),
            (["b.service"], "a.service"),
        ] as [(Set<String>, String?)]) func `one of them starts Aviary until the way back`(
            enabled: Set<String>, own: String?
        ) throws
    {
        let host = try Host(enabled: enabled, own: own)
        let before = host.booted
        #expect(before.count == 2 + enabled.count)
        try host.disable()
        #expect(host.booted == [.aviary])
        try host.disable()
        #expect(host.booted == [.aviary] && !host.starts.changed.isEmpty)
        try host.starts.restore()
        #expect(host.booted == before && host.starts.changed.isEmpty)
    }

    @Test func `a job starts Aviary by a short line, in a file that cron reads`() throws {
        let host = try Host(enabled: [])
        let job = try String(contentsOfFile: host.root + "/etc/cron.d/1", encoding: .utf8)
        try host.write("etc/debian_version", "12")
        try host.write("etc/cron.d/0.disabled", job)
        let secret = String(repeating: "x", count: 2000)
        let aviary = ProcessImage(words: ["aviary"], environment: ["AVIARY_JVMFLAGS=-Da=\(secret)"])
        try host.starts.disable(for: aviary) { _ in "" }
        let script = host.root + "/var/lib/aviary/.starts/2181.sh"
        let changed = try String(contentsOfFile: host.root + "/etc/cron.d/1", encoding: .utf8)
        #expect(changed.contains("\n@reboot root /bin/sh \(script) # ") && host.booted == [.aviary])
        #expect(try String(contentsOfFile: script, encoding: .utf8).contains(secret))
        let attributes = try FileManager.default.attributesOfItem(atPath: script)
        #expect(attributes[.posixPermissions] as? Int == 0o600)
        try host.starts.restore()
        #expect(!FileManager.default.fileExists(atPath: script))
    }

    @Test func `what only mentions ZooKeeper is named, and prevents nothing`() throws {
        let host = try Host(enabled: ["zookeeper-server.service", "kafka.service"])
        try host.write(
            "etc/cron.d/q",
            "* * * * * root /opt/q/bin/daemon start zookeeper\n* * * * * zookeeper /bin/true\n")
        try host.write(
            "etc/systemd/system/zookeeper-server.service", "ExecStart=/usr/local/bin/q start\n")
        try host.write(
            "etc/systemd/system/kafka.service", "After=zookeeper.service\nExecStart=/bin/kafka\n")
        let survey = host.starts.survey()
        let named = survey.notes.filter { $0.contains("mentions ZooKeeper") }
        #expect(survey.problems.isEmpty && named.count == 2)
        #expect(
            named.first?.contains("(* * * * * root /opt/q/bin/daemon start zookeeper)") ?? false)
        #expect(named.last?.hasSuffix("systemctl disable --now zookeeper-server.service") ?? false)
    }

    @Test func `the unit of the server is the only one that starts it`() throws {
        let host = try Host(enabled: ["a.service", "b.service"], own: "a.service")
        try host.disable()
        // The takeover of this unit comes next, and replaces the old server there.
        #expect(host.booted == [.apache])
        let unit = UnitTakeover(unit: "a.service", host: host.starts.host)
        try unit.prepare("\nExecStart=")
        #expect(host.booted == [.aviary])
        // Jobs start the old server only after the unit does.
        #expect(throws: (any Error).self) { try host.starts.restore() }
        #expect(host.booted == [.aviary])
        try unit.withdraw()
        try host.starts.restore()
        #expect(host.booted == [.apache, .apache, .apache, .apache])
    }

    @Test(arguments: ["1", "2", "a.service.d", "b.service.d"], [true, false])
    func `an error leaves servers of one product`(place: String, hasUnits: Bool) throws {
        let host = try Host(enabled: hasUnits ? ["a.service", "b.service"] : [])
        let before = host.booted
        try host.block(place)
        #expect(throws: (any Error).self) { try host.disable() }
        #expect(Set(host.booted) == [.apache])
        try? host.starts.restore()
        #expect(host.booted == before)
        try host.unblock(place)
        try host.disable()
        // On the way back, one failure does not keep the others from coming back.
        if place == "2" {
            try host.block(place)
            #expect(throws: (any Error).self) { try host.starts.restore() }
            #expect(Set(host.booted) == [.apache] && host.booted.count == before.count - 1)
        }
    }

    @Test func `units of an earlier release start nothing before the old server is back`() throws {
        let host = try Host(enabled: ["a.service", "b.service"])
        for unit in host.units {
            try UnitTakeover(unit: unit, host: host.starts.host).prepare(
                UnitTakeover.text(
                    ["aviary", "server", host.root + "/zoo.cfg"]))
        }
        try host.starts.retire()
        #expect(host.booted == [.apache, .apache])
    }
}
