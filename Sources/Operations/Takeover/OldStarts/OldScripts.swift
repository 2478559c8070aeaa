// Start scripts that belong to other programs than cron and systemd: a classic init, monit, and the
// scripts that cron runs each hour or day. A takeover disables only scripts of a classic init itself.

import Formats
import Messages
internal import Storage

/// The start scripts of this host that can start the old server at a client port.
struct OldScripts {
    let command: StartCommand
    let port: Int
    let host: HostSystem

    private static let periods = ["hourly", "daily", "weekly", "monthly"].map { "/etc/cron.\($0)" }
    private static let monitors = ["/etc/monit/conf.d", "/etc/monit/conf-enabled", "/etc/monit.d"]

    /// Names the scripts that a takeover has disabled.
    private var record: String { "\(host.records)/\(port).scripts" }

    private func names(_ folder: String) -> [String] {
        ((try? POSIXFileSystem().list(host.root + folder)) ?? []).sorted()
    }

    /// The scripts of a classic init that run at each boot and start some server of Apache ZooKeeper.
    private var enabled: [(name: String, isCertain: Bool)] { linked("S") }

    /// The scripts that have such a link, `S` for those that run at each boot, and `K` for others.
    private func linked(_ kind: String) -> [(name: String, isCertain: Bool)] {
        guard !host.hasSystemd else { return [] }
        let links = (2...5).flatMap { names("/etc/rc\($0).d") }.filter { $0.hasPrefix(kind) }
        return names("/etc/init.d").compactMap { name in
            guard links.contains(where: { $0.dropFirst(3) == name }),
                let text = KernelFile.text("\(host.root)/etc/init.d/\(name)"),
                command.canStart(text)
            else { return nil }
            return (name, command.isStarted(by: text))
        }
    }

    var notes: [String] {
        enabled.filter(\.isCertain).map {
            "until the way back, the script /etc/init.d/\($0.name) does not run at boot"
        }
    }

    /// The commands with which an operator disables the scripts.
    var remedies: [String] {
        enabled.filter(\.isCertain).map { OldScripts.tool($0.name, "disable") }
    }

    /// The commands that undo `remedies`.
    var withdrawals: [String] {
        let others = enabled.map(\.name) + recorded
        return linked("K").filter { $0.isCertain && !others.contains($0.name) }
            .map { OldScripts.tool($0.name, "enable") }
    }

    /// What the operator must judge, with the words to type.
    var problems: [String] {
        var found = enabled.filter { !$0.isCertain }.map {
            ("/etc/init.d/\($0.name)", "type on that host: \(OldScripts.tool($0.name, "disable"))")
        }
        let files = (OldScripts.periods + OldScripts.monitors).flatMap { folder in
            names(folder).map { "\(folder)/\($0)" }
        }
        for path in files + ["/etc/inittab", "/etc/monitrc", "/etc/monit/monitrc"] {
            guard let text = KernelFile.text(host.root + path), StartCommand.names(text) else {
                continue
            }
            let lines = text.split(separator: "\n")
            guard lines.contains(where: { command.verdict(on: String($0)) != .other }) else {
                continue
            }
            let remedy =
                if path == "/etc/inittab" {
                    "put # before its line in that file, and type there: telinit q"
                } else if OldScripts.periods.contains(where: { path.hasPrefix($0) }) {
                    "type on that host: chmod -x \(ShellWord.quoted(path))"
                } else {
                    "type on that host: monit unmonitor \(OldScripts.watched(in: lines))"
                }
            found.append((path, remedy))
        }
        return found.map { "\($0) may start the old server again.\n" + OldStarts.question($1) }
    }

    /// The scripts whose names or commands mention ZooKeeper, and that aviary cannot judge.
    var mentions: [(name: String, remedy: String)] {
        func isMention(_ path: String) -> Bool {
            let lines = KernelFile.lines(host.root + path).filter { !$0.hasPrefix("#") }
            return StartCommand.onlyMentions(path + lines.joined(separator: "\n"))
        }
        let links = host.hasSystemd ? [] : (2...5).flatMap { names("/etc/rc\($0).d") }
        let atBoot = names("/etc/init.d").filter { name in
            links.contains { $0.hasPrefix("S") && $0.dropFirst(3) == name }
                && isMention("/etc/init.d/\(name)")
        }
        let regular = OldScripts.periods.flatMap { folder in names(folder).map { "\(folder)/\($0)" }
        }
        return atBoot.map { (name: "/etc/init.d/\($0)", remedy: OldScripts.tool($0, "disable")) }
            + regular.filter(isMention).map {
                (name: $0, remedy: "chmod -x \(ShellWord.quoted($0))")
            }
    }

    /// Returns the name that monit has for the process in its file.
    private static func watched(in lines: [Substring]) -> String {
        let words = lines.lazy.map { $0.split(separator: " ") }
        let name = words.first { $0.prefix(2) == ["check", "process"] }?.dropFirst(2).first
        return name.map { ShellWord.quoted(String($0)) } ?? "all"
    }

    /// The command that lets a script run at each boot, or not.
    private static func tool(_ name: String, _ subcommand: String) -> String {
        "update-rc.d \(ShellWord.quoted(name)) \(subcommand)"
    }

    /// Disables the scripts that certainly start the server.
    func disable() throws {
        let names = enabled.filter(\.isCertain).map(\.name)
        guard !names.isEmpty else { return }
        // An earlier takeover may have been killed between two scripts.
        let all = Set(names + recorded).sorted().joined(separator: "\n")
        try AtomicFile.write(Array(all.utf8), to: record, in: POSIXFileSystem())
        for name in names { try tell(name, "disable") }
    }

    /// Lets them run again.
    func restore() throws {
        let names = recorded
        guard !names.isEmpty else { return }
        for name in names { try tell(name, "enable") }
        try POSIXFileSystem().remove(record)
    }

    /// The scripts that a takeover has disabled.
    var recorded: [String] {
        (KernelFile.text(record) ?? "").split(separator: "\n").map(String.init)
    }

    private func tell(_ name: String, _ subcommand: String) throws(LauncherError) {
        let done = host.run(["update-rc.d", name, subcommand], 20)
        guard done.code == 0 else {
            throw LauncherError("\(OldScripts.tool(name, subcommand)): \(done.complaint)")
        }
    }
}
