// The part of a host that starts servers: the system's files and programs such as systemctl. Tests make
// one of their own.

import ServerHosts
internal import Specs
internal import Storage
import SystemCalls

/// The system of this host, or one that a test has made.
struct HostSystem {
    /// The folder with the system's files.
    var root = ""
    /// Whether this user may change units.
    var isRoot = OwnProcess.user == 0
    /// Runs a program of the system, for at most so many seconds.
    var run: ([String], Double) -> CommandResult = { Command.run($0, seconds: $1) }
    /// Returns when all files are on the disks.
    var flush: () -> Void = { Files.flushAll() }
    /// Returns the scripts that run now.
    var scripts: () -> [RunningScript] = { RunningScript.all }
    /// How many seconds a script may run until it counts as one that goes on.
    var scriptTimeout = 3.0

    /// Whether systemd runs the host.
    var hasSystemd: Bool { (try? POSIXFileSystem().exists(root + "/run/systemd/system")) ?? false }

    /// The folder with what takeovers remember about this host.
    var records: String { root.isEmpty ? TakeoverRecord.folder : root + "/replaced" }

    /// The folder with the scripts that start servers at each boot.
    ///
    /// The users of root's crontabs must reach it.
    var startScripts: String {
        isRoot ? root + SSHSettings().directory + "/.starts" : records
    }

    /// Whether a path is that of a script of a classic init, in Debian's folder or in that of RHEL.
    static func isInitScript(_ path: some StringProtocol) -> Bool {
        path.hasPrefix("/etc/init.d/") || path.hasPrefix("/etc/rc.d/init.d/")
    }

    /// Returns what systemd knows about a unit.
    func state(of unit: String) -> UnitState {
        let names = "--property=" + UnitState.names.joined(separator: ",")
        return UnitState(run(["systemctl", "show", names, unit], 5).output)
    }
}

/// What systemd knows about a unit that can start a server.
struct UnitState: Equatable {
    fileprivate static let names = [
        "UnitFileState", "WantedBy", "RequiredBy", "TriggeredBy", "ActiveState", "SubState",
        "MainPID", "Id", "BoundBy", "ConsistsOf", "RequisiteOf",
    ]

    /// Its own name, if an alias was asked for; nil without an answer.
    let id: String?
    /// Whether it has started and not stopped.
    let isActive: Bool
    /// The units that systemd stops together with this one.
    let dependants: [String]

    /// Whether it starts at each boot, or with another unit.
    let isEnabled: Bool
    /// Its main process, or 0 without one; nil if the unit does not run.
    let process: Int32?
    /// The timers and the like that start it, also between two boots.
    let triggers: [String]

    /// Reads the output of `systemctl show`.
    init(_ properties: String) {
        var values: [Substring: Substring] = [:]
        for line in properties.split(separator: "\n") {
            let name = line.prefix { $0 != "=" }
            values[name] = line.dropFirst(name.count + 1)
        }
        // After an 'enable' without a reload, systemd does not know yet what wants the unit.
        isEnabled =
            values["UnitFileState"]?.hasPrefix("enabled") ?? false
            || ["WantedBy", "RequiredBy"].contains { !(values[$0] ?? "").isEmpty }
        triggers = (values["TriggeredBy"] ?? "").split(separator: " ").map(String.init)
        id = values["Id"].map(String.init)
        isActive = ["active", "reloading"].contains(values["ActiveState"])
        let relations: [Substring] = ["RequiredBy", "BoundBy", "ConsistsOf", "RequisiteOf"]
        dependants = relations.flatMap { (values[$0] ?? "").split(separator: " ") }.map(String.init)
        let isRunning =
            ["active", "activating", "reloading"].contains(values["ActiveState"])
            && values["SubState"] != "exited"
        process = isRunning ? values["MainPID"].flatMap { Int32($0) } ?? 0 : nil
    }
}
