import Foundation
import SystemCalls
import Testing

@testable import ServerHosts
@testable import Takeover

/// What `aviary takeover --services` makes of crontabs and start scripts.
@Suite struct OldStartsTests {
    /// The host has two servers, and this is about the one of Apache's own folder.
    private static var command: StartCommand {
        let files = [
            "/opt/zk/bin/../conf/zoo.cfg": true, "/opt/zk/conf/zoo.cfg": true, "/etc/b.cfg": false,
        ]
        let scripts = [
            "/usr/local/bin/keep": "#!/bin/sh\n$ZK/bin/zkServer.sh start\n",
            "/bin/dump": "#!/bin/sh",
            "/opt/zk/watch.sh": "zkServer.sh status || zkServer.sh start",
            "/home/zk/watch.sh": "zkServer.sh start",
        ]
        return StartCommand(
            isItsFile: { files[$0] }, script: { scripts[$0.replacing("/./", with: "/")] },
            home: { "/home/\($0)" })
    }

    @Test(
        arguments: [
            ("/opt/zk/bin/zkServer.sh start", .starts),
            ("/opt/zk/bin/zkServer.sh start >/dev/null 2>&1", .starts),
            ("/opt/zk/bin/zkServer.sh start-foreground /opt/zk/conf/zoo.cfg &", .starts),
            ("cd /opt/zk && bin/zkServer.sh start", .starts),
            ("su - zk -c '/opt/zk/bin/zkServer.sh start'", .starts),
            ("pgrep -f QuorumPeerMain >/dev/null || /opt/zk/bin/zkServer.sh restart", .starts),
            ("if ! pgrep java; then ZOOCFGDIR=/opt/zk/conf zkServer.sh start; fi", .starts),
            (
                "java -cp x org.apache.zookeeper.server.quorum.QuorumPeerMain /opt/zk/conf/zoo.cfg",
                .starts
            ),
            ("zookeeper-server-start.sh -daemon /opt/zk/conf/zoo.cfg", .starts),
            // Another server, or no start.
            ("/opt/zk/bin/zkServer.sh start /etc/b.cfg", .other),
            ("/opt/zk/bin/zkServer.sh status", .other), ("pgrep -f QuorumPeerMain", .other),
            ("/bin/dump /opt/zk", .other), ("# /opt/zk/bin/zkServer.sh start", .other),
            // A person must judge these.
            ("$ZK/bin/zkServer.sh start", .unclear), ("zkServer.sh start", .unclear),
            ("/usr/local/bin/keep", .unclear), ("keep", .unclear),
            ("cd /opt/zk && ./watch.sh", .unclear), ("cd /opt; cd -P zk; sh ./watch.sh", .unclear),
            ("cd /tmp && ./watch.sh", .other), ("./watch.sh", .other),
            ("/opt/zk/bin/zkServer.sh start; /opt/kafka/bin/kafka-server-start.sh", .unclear),
        ] as [(String, StartCommand.Verdict)])
    func `a command is judged`(line: String, verdict: StartCommand.Verdict) {
        #expect(OldStartsTests.command.verdict(on: line) == verdict)
    }

    @Test(arguments: [
        ("/opt/zk/bin/zkServer.sh start", true), ("$ZK/bin/zkServer.sh start", true),
        ("#!/usr/bin/env bash\nexec /opt/zk/bin/zkServer.sh \"$@\"", true),
        ("#!/bin/sh -e\nserver=/opt/zk/bin/zkServer.sh\n$server start", true),
        ("#!/usr/bin/python3\nrun([\"zkServer.sh\", \"start\"])", true),
        // Another server, or only a question.
        ("#!/bin/sh -e\n/opt/zk/bin/zkServer.sh start /etc/b.cfg", false),
        ("#!/bin/sh\n/opt/zk/bin/zkServer.sh status | mail root", false),
        ("#!/bin/sh\n/usr/local/bin/keep", false),
    ]) func `a script is judged by its commands`(text: String, canStart: Bool) {
        #expect(OldStartsTests.command.canStart(text) == canStart)
    }

    @Test(arguments: [
        ("* * * * * ./watch.sh", true), ("* * * * * sh watch.sh", true),
        ("* * * * * ~/watch.sh", true), ("@daily cd / && $HOME/watch.sh", true),
        ("@daily cd /tmp; cd; ${HOME}/watch.sh", true), ("* * * * * cd / && ./watch.sh", false),
        ("HOME=/tmp\n* * * * * ./watch.sh", false), ("HOME=\"/home/zk\"\n@daily ./watch.sh", true),
    ]) func `a job begins in the home of its user`(text: String, isNamed: Bool) {
        let command = OldStartsTests.command
        let own = JobTable(text, .crontab, port: 1, user: "zk")
        #expect(own.jobs(command).map(\.verdict) == (isNamed ? [.unclear] : []))
        let time = text.contains("@") ? "@daily" : "* * * * *"
        let system = text.replacing("\(time) ", with: "\(time) zk ")
        #expect(JobTable(system, .systemCrontab, port: 1).jobs(command).count == (isNamed ? 1 : 0))
        let other = JobTable(text, .crontab, port: 1, user: "a")
        #expect(other.jobs(command).isEmpty || text.hasPrefix("HOME="))
    }

    @Test func `a line of a crontab becomes a comment and comes back`() {
        let text = """
            MAILTO=zk
            0 3 * * * /opt/zk/bin/zkCleanup.sh -n 3
              */5 * * * * /opt/zk/bin/zkServer.sh start
            @reboot /opt/zk/bin/zkServer.sh start

            """
        let table = JobTable(text, .crontab, port: 2181)
        #expect(table.jobs(OldStartsTests.command).map(\.number) == [3, 4] && !table.isChanged)
        var users: [String?] = []
        let disabled = table.disabled(OldStartsTests.command) { user in
            users.append(user)
            return "aviary server 50%.cfg"
        }
        #expect(users == [nil])
        #expect(
            disabled.text == """
                MAILTO=zk
                0 3 * * * /opt/zk/bin/zkCleanup.sh -n 3
                # aviary takeover 2181:   */5 * * * * /opt/zk/bin/zkServer.sh start
                @reboot aviary server 50\\%.cfg # aviary takeover 2181
                # aviary takeover 2181: @reboot /opt/zk/bin/zkServer.sh start

                """)
        // A repeated takeover changes nothing more, and one of another server nothing at all.
        let again = JobTable(disabled.text, .crontab, port: 2181)
        #expect(again.disabled(OldStartsTests.command) { _ in "aviary server 50%.cfg" } == again)
        #expect(again.isChanged && again.restored().text == text)
        #expect(!JobTable(disabled.text, .crontab, port: 218).isChanged)
    }

    @Test func `a line of the system's crontab keeps its user`() {
        let line = "@reboot zk /opt/zk/bin/zkServer.sh start"
        let disabled = JobTable(line, .systemCrontab, port: 1).disabled(OldStartsTests.command) {
            "aviary as \($0 ?? "")"
        }
        #expect(
            disabled.text
                == "# aviary takeover 1: \(line)\n@reboot zk aviary as zk # aviary takeover 1")
        #expect(JobTable(disabled.text, .systemCrontab, port: 1).restored().text == line)
    }

    @Test func `a script stays valid without its line`() {
        let text = "if true; then\n  /opt/zk/bin/zkServer.sh start\nfi\nexit 0\n"
        let table = JobTable(text, .script, port: 1)
        let disabled = table.disabled(OldStartsTests.command) { _ in nil }
        #expect(
            disabled.text.contains(
                "then\n: # aviary takeover 1:   /opt/zk/bin/zkServer.sh start\nfi"))
        #expect(disabled.restored() == table)
        #expect(disabled.jobs(OldStartsTests.command).isEmpty)
        let long = JobTable("nohup \\\n/opt/zk/bin/zkServer.sh start", .script, port: 1)
        #expect(long.jobs(OldStartsTests.command).map(\.verdict) == [.unclear])
    }

    @Test func `a unit is judged by what it starts`() {
        func verdict(_ text: String) -> StartCommand.Verdict {
            OldUnits.verdict(on: text, OldStartsTests.command) { path in
                ["/etc/init.d/zk", "/usr/local/bin/boot"].contains(path)
                    ? "#!/bin/sh\ncase $1 in\nstart) /opt/zk/bin/zkServer.sh start ;;\nesac" : nil
            }
        }
        #expect(
            verdict("[Service]\nExecStart=-/opt/zk/bin/zkServer.sh start-foreground\n") == .starts)
        #expect(
            verdict("Environment=ZOOCFGDIR=/opt/zk/conf\nExecStart=zkServer.sh start") == .starts)
        #expect(verdict("ExecStart=/etc/init.d/zk start") == .starts)
        #expect(verdict("ExecStart=/opt/zk/bin/zkServer.sh start /etc/b.cfg") == .other)
        #expect(verdict("ExecStart=/usr/sbin/cron -f") == .other)
        #expect(verdict("ExecStart=/usr/local/bin/boot") == .unclear)
        // A drop-in replaces the command.
        #expect(
            verdict("ExecStart=/opt/zk/bin/zkServer.sh start\nExecStart=\nExecStart=/bin/true")
                == .other)
        #expect(
            verdict("ExecStart=/bin/true\nExecStart= \nExecStart=/opt/zk/bin/zkServer.sh start")
                == .starts)
    }

    @Test func `a unit is read with its drop-ins, in the order of systemd`() throws {
        let root = NSTemporaryDirectory() + "units-\(UInt64.random(in: 0 ... .max))"
        defer { try? FileManager.default.removeItem(atPath: root) }
        let files = [
            "etc/systemd/system/zk-a.service.d/override.conf": "edited",
            "etc/systemd/system/zk-a.service.d/aviary-takeover.conf": "an earlier release",
            "etc/systemd/system/zk-a.service.d/~aviary-takeover.conf": "a takeover",
            "etc/systemd/system/zk-a.service.d/notes.txt": "no drop-in",
            "etc/systemd/system/masked.service": "", "lib/systemd/system/masked.service": "hidden",
            "lib/systemd/system/zk-a.service": "unit",
            "lib/systemd/system/zk-a.service.d/override.conf": "hidden",
            "lib/systemd/system/zk-.service.d/a.conf": "family",
            "run/systemd/system/service.d/z.conf": "all", "lib/systemd/system/b@.service": "b",
        ]
        for (name, text) in files {
            let path = "\(root)/\(name)"
            try FileManager.default.createDirectory(
                atPath: (path as NSString).deletingLastPathComponent,
                withIntermediateDirectories: true)
            try text.write(toFile: path, atomically: true, encoding: .utf8)
        }
        let units = UnitFiles(below: root)
        #expect(units.services == ["masked.service", "zk-a.service"])
        #expect(units.text(of: "zk-a.service") == "unit\nfamily\nedited\nall")
        #expect(units.text(of: "masked.service") == nil && units.text(of: "c.service") == nil)
        // The drop-in of a takeover comes after all others, as bytes are compared.
        let others = files.keys.compactMap { $0.split(separator: "/").last.map(String.init) }
        #expect(others.allSatisfy { $0 <= UnitTakeover.names[0] })
    }

    @Test(
        .enabled(if: OwnMachine.isLinux, "needs GNU sed"),
        arguments: [JobTable.Form.systemCrontab, .script])
    func `an operator puts a line out of use and brings it back`(form: JobTable.Form) throws {
        let path = NSTemporaryDirectory() + "jobs \(UInt64.random(in: 0 ... .max))"
        defer { try? FileManager.default.removeItem(atPath: path) }
        let start = "/opt/zk/bin/zkServer.sh start"
        let text =
            form == .script ? "if true; then\n  \(start)\nfi\n" : "# Jobs\n@reboot zk \(start)\n"
        try text.write(toFile: path, atomically: true, encoding: .utf8)
        let file = JobFile.file(path, form)
        func table() throws -> JobTable { try #require(file.table(port: 2181)) }
        func type(_ line: String) throws {
            let shell = try Process.run(URL(filePath: "/bin/sh"), arguments: ["-ec", line])
            shell.waitUntilExit()
            #expect(shell.terminationStatus == 0)
        }
        #expect(try table().withdrawn(OldStartsTests.command).isEmpty)
        try type(file.remedy(line: 2))
        #expect(try table().jobs(OldStartsTests.command).isEmpty)
        #expect(try table().withdrawn(OldStartsTests.command) == [2])
        if form == .script { try type("sh -e '\(path)'") }
        try type(file.withdrawal(line: 2))
        #expect(try table().text == text)
    }

    @Test func `root names the owner of a crontab`() {
        let file = JobFile.user("zk")
        #expect(
            file.remedy(line: 3, byRoot: true)
                == "crontab -u zk -l | sed '3s/^/# replaced by Aviary: /' | crontab -u zk -")
        #expect(
            file.withdrawal(line: 3, byRoot: false)
                == "crontab -l | sed '3s/^# replaced by Aviary: //' | crontab -")
    }

    @Test func `the files of a host are changed and come back`() throws {
        let root = NSTemporaryDirectory() + "starts-\(UInt64.random(in: 0 ... .max))"
        defer { try? FileManager.default.removeItem(atPath: root) }
        for folder in ["/etc/cron.d", "/etc/cron.hourly", "/opt"] {
            try FileManager.default.createDirectory(
                atPath: root + folder, withIntermediateDirectories: true)
        }
        let file = root + "/opt/zoo.cfg"
        let job = "* * * * * root /opt/zk/bin/zkServer.sh start \(file)\n"
        try "dataDir=/data\n".write(toFile: file, atomically: true, encoding: .utf8)
        try job.write(toFile: root + "/etc/cron.d/zk", atomically: true, encoding: .utf8)
        let host = HostSystem(root: root, scripts: { [] })
        var starts = OldStarts(configuration: file, port: 2181, unit: nil, host: host)
        #expect(!starts.survey().hasSuccessor)
        #expect(starts.remedies.count == 1 && starts.doubts.isEmpty && starts.withdrawals.isEmpty)
        #expect(starts.remedies[0].hasPrefix("sed -i '1s/^/# replaced by Aviary: /' "))
        starts.server = ProcessImage(words: ["java"])
        let survey = starts.survey()
        #expect(survey.problems.isEmpty && survey.hasSuccessor)
        #expect(survey.notes.contains { $0.contains("line 1 of ") && $0.contains(job.dropLast()) })
        // A letter in an old encoding must stay as it is.
        let comment = "# für zk\n".unicodeScalars.map { UInt8($0.value) }
        let old = Data(comment + Array(job.utf8))
        let crontab = URL(fileURLWithPath: root + "/etc/cron.d/zk")
        try old.write(to: crontab)
        #expect(starts.survey().problems.map { $0.contains("not in UTF-8") } == [true])
        #expect(starts.survey().isBlocked && !survey.isBlocked)
        try starts.disable(for: nil) { _ in "" }
        #expect(try Data(contentsOf: crontab) == old)
        try Data(job.utf8).write(to: crontab)
        let hourly = root + "/etc/cron.hourly/zk"
        try "#!/bin/sh\n$ZK/zkServer.sh start\n".write(
            toFile: hourly, atomically: true, encoding: .utf8)
        #expect(
            starts.survey().problems.map { $0.contains("chmod -x /etc/cron.hourly/zk") } == [true])
        try FileManager.default.removeItem(atPath: hourly)
        let table = try #require(JobFile.all(below: root).first { $0.title.hasSuffix("cron.d/zk") })
        let read = try #require(table.table(port: 2181))
        let command = StartCommand(isItsFile: { $0 == file }, script: { _ in nil })
        try table.write(read.disabled(command) { _ in nil })
        #expect(table.table(port: 2181)?.isChanged ?? false)
        try table.write(try #require(table.table(port: 2181)).restored())
        #expect(try String(contentsOfFile: root + "/etc/cron.d/zk", encoding: .utf8) == job)
        #expect(
            try FileManager.default.contentsOfDirectory(atPath: root + "/etc/cron.d") == ["zk"])
    }
}
