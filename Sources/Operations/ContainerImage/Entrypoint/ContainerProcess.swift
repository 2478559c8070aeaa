// Finds the running server of this container among the processes. Only the server's own arguments
// show which zoo.cfg it uses.

import Messages
import SystemCalls

/// The process of a running server.
struct ContainerProcess: Equatable, Sendable {
    /// The process id.
    var pid: Int32
    /// The arguments of the server, as after `aviary entrypoint`.
    var words: [String]
    /// The environment of the process; nil if it cannot be read.
    ///
    /// It can have more variables than the container's, from a start script.
    var variables: [String: String]?

    /// Returns the server of this container; nil if none runs.
    ///
    /// With `--pid=host`, processes of other containers are visible, too. They have other control
    /// groups.
    static func server(in situation: ContainerSituation) -> ContainerProcess? {
        // Outside a container it could be any server of the machine.
        guard situation.isContainer else { return nil }
        let own = situation.read("/proc/self/cgroup")
        let others = (situation.list("/proc") ?? []).compactMap { Int32($0) }.sorted()
        for pid in [1] + others.filter({ $0 != 1 }) {
            guard let text = situation.read("/proc/\(pid)/cmdline"),
                let words = words(ofCommand: text, isFirst: pid == 1),
                pid == 1 || situation.read("/proc/\(pid)/cgroup") == own
            else { continue }
            let variables = situation.read("/proc/\(pid)/environ").map(variables)
            return ContainerProcess(pid: pid, words: words, variables: variables)
        }
        return nil
    }

    /// Parses an environment in the kernel's format.
    private static func variables(_ text: String) -> [String: String] {
        var variables: [String: String] = [:]
        for line in text.split(separator: "\0") {
            if let pair = ContainerServers.pair(line) { variables[pair.key] = pair.value }
        }
        return variables
    }

    /// Returns the arguments of a server from a command line in the kernel's format; nil for other
    /// programs.
    ///
    /// A container's first process is itself the server, even if its arguments ask for a background
    /// server.
    static func words(ofCommand text: String, isFirst: Bool) -> [String]? {
        var words = text.split(separator: "\0", omittingEmptySubsequences: false).map(String.init)
        if words.last == "" { words.removeLast() }
        guard let program = words.first?.split(separator: "/").last else { return nil }
        let rest = Array(words.dropFirst())
        switch program {
        case "aviary":
            // This subcommand also runs a server.
            if rest.first == "server", rest.count == 2 {
                return ["zkServer.sh", "start-foreground", rest[1]]
            }
            guard rest.first == "entrypoint" else { return nil }
            words = Array(rest.dropFirst())
        case "zkServer.sh", "docker-entrypoint.sh": words[0] = String(program)
        default: return nil
        }
        switch try? ContainerCommand(words, subcommands: []) {
        case .serve: return words
        case .start, .restart: return isFirst ? words : nil
        default: return nil
        }
    }
}

extension ContainerProcess {
    /// Starts a server that continues after this process has ended.
    ///
    /// Its output is appended to the file `log`; without one it goes where this process's output
    /// goes.
    static func start(
        _ program: String, configuration: String, log: String?
    ) throws(LauncherError) -> Int32 {
        let file = log.flatMap { try? Descriptor.open($0, [.write, .create, .append]) }
        defer { if let file { Descriptor.close(file) } }
        do {
            return try Processes.spawn(
                program, ["entrypoint", "zkServer.sh", "start-foreground", configuration],
                [(file ?? 1, 1), (file ?? 2, 2)])
        } catch {
            throw LauncherError("\(program): \(error)")
        }
    }
}
