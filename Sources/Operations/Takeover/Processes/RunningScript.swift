// The scripts that run on a host. One of them can start the old server again although it is not a parent
// of the server: 'zkServer.sh start' leaves the server in the background.

import ServerHosts
import SystemCalls

/// A script that runs now.
struct RunningScript: Equatable {
    var process: RunningProcess
    /// Its working directory; nil if this user may not see it.
    var folder: String?
    /// The last part of its control group, such as `watch.service`.
    var group = ""

    /// Returns those of this host, without the ones that wait for this program.
    static var all: [RunningScript] {
        let own = RunningProcess.line(from: OwnProcess.id).map(\.pid)
        return ProcessTable.ids.compactMap { pid in
            guard !own.contains(pid), let process = RunningProcess(of: pid), process.isScript,
                !LocalServer.isElsewhere(pid)
            else { return nil }
            return RunningScript(
                process: process, folder: Files.target(ofLink: "/proc/\(pid)/cwd"),
                group: ServerStarter.group(of: pid))
        }
    }

    /// Whether it can start the server.
    func canStart(_ command: StartCommand) -> Bool {
        guard !ServerStarter.onlyWaits(process) else { return false }
        let line = process.words.joined(separator: " ")
        return command.verdict(on: line, in: folder) != .other
    }

    /// What prevents a takeover, with the words to type.
    var problem: String {
        "\(process.title) still runs, and may start the old server again.\n"
            + "If it can do that, \(ServerStarter.remedy([process]))\n"
            + "Then type the same again. If it cannot, add --accept-jobs"
    }

    /// What a person must know who replaces the server by hand.
    var doubt: String {
        "If \(process.title) can start the old server again, \(ServerStarter.remedy([process]))"
    }
}
