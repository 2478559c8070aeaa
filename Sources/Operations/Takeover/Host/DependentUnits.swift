// Units that need the unit of a server, such as Kafka with Requires=zookeeper.service. A normal stop of
// the server's unit ends them too, and no start brings them back.

import Formats
import Messages
internal import Storage

/// The running systemd units that depend on one unit.
struct DependentUnits {
    /// The option of `systemctl stop` that lets them run on, except those with `BindsTo=`.
    static let option = "--job-mode=ignore-dependencies"

    let unit: String
    var host = HostSystem()

    /// Names those that ran before the stop, for the takeover after a killed one.
    ///
    /// A reboot starts them itself, and removes this file.
    private var record: String { "\(host.root)/run/aviary-takeover-\(unit)" }

    /// Those that run now, also if they depend on the unit through another one.
    ///
    /// A job of a timer ends by itself, and its timer starts it again.
    var running: [String] {
        var seen = [unit]
        var found: [String] = []
        var place = 0
        while place < seen.count {
            let state = host.state(of: seen[place])
            if place > 0, state.isActive, state.triggers.isEmpty { found.append(seen[place]) }
            for other in state.dependants where !seen.contains(other) { seen.append(other) }
            place += 1
        }
        return found.filter { $0.hasSuffix(".service") }.sorted()
    }

    private var recorded: [String] {
        (KernelFile.text(record) ?? "").split(separator: "\n").map(String.init)
    }

    /// What the operator should know about them.
    var notes: [String] {
        running.map {
            "the systemd unit \($0) depends on it, and runs on. If systemd stops that unit, aviary "
                + "starts it again"
        }
    }

    /// Records which of them run, before the unit stops.
    func remember() throws {
        let names = Set(running + recorded).sorted()
        guard !names.isEmpty else { return }
        try AtomicFile.write(
            Array(names.joined(separator: "\n").utf8), to: record, in: POSIXFileSystem())
    }

    /// Starts those again that ran before; throws if one of them does not run then.
    func restart() throws(LauncherError) {
        let stopped = recorded.filter { !host.state(of: $0).isActive }
        if !stopped.isEmpty { _ = host.run(["systemctl", "start"] + stopped, 120) }
        try? POSIXFileSystem().remove(record)
        let names = stopped.filter { !host.state(of: $0).isActive }.map { ShellWord.quoted($0) }
        guard !names.isEmpty else { return }
        throw LauncherError(
            .wrong,
            "\(names.joined(separator: ", ")) ran before \(unit) stopped, and did not start again. "
                + "Type on that host: systemctl status \(names.joined(separator: " "))")
    }
}
