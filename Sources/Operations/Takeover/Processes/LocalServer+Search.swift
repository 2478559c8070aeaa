// Finds the servers of this machine that another tool has started, by their client ports.

import AviaryRecords
import Configuration
import ServerHosts
import ServerProbes
import Storage
import SystemCalls

extension LocalServer {
    /// Returns the server that listens for clients at this port; nil if none is found, or if `host`
    /// is another machine.
    static func find(atClientPort port: Int, of host: String) -> LocalServer? {
        let isHere = Probe.names(of: host)?.contains {
            $0.hasPrefix("127.") || $0 == "::1"
        }
        return isHere ?? false ? find(atClientPort: port) : nil
    }

    /// Returns the server of this machine that listens for clients at this port; nil if none is
    /// found.
    ///
    /// It is found by its command line, so one in a container is not found.
    static func find(atClientPort port: Int) -> LocalServer? { all(atClientPort: port).first }

    /// Returns all servers of this machine that have this client port.
    ///
    /// Several can have it at different addresses.
    static func all(atClientPort port: Int) -> [LocalServer] {
        var found: [LocalServer] = []
        for pid in ProcessTable.ids {
            let words = (KernelFile.text("/proc/\(pid)/cmdline") ?? "").split(separator: "\0")
            guard let named = configuration(in: words.map(String.init)),
                let path = absolute(named, in: pid), clientPort(in: path, of: pid) == port
            else { continue }
            if isElsewhere(pid) { continue }
            var server = LocalServer(pid: pid, configuration: path)
            switch ServerStarter(of: pid) {
            case .unit(let unit): server.unit = unit
            case .program(let name): server.supervisor = name
            default: break
            }
            found.append(server)
        }
        return found
    }

    /// Whether a process has another network, and so its own ports, or is in a container.
    static func isElsewhere(_ pid: Int32) -> Bool {
        ["net", "pid"].contains { name in
            let other = Files.target(ofLink: "/proc/\(pid)/ns/\(name)")
            return other != nil && other != Files.target(ofLink: "/proc/self/ns/\(name)")
        }
    }

    /// The properties that it runs with, as the value of a variable; nil if this user may not see them.
    var javaFlags: String? {
        ProcessImage(of: pid).map { JavaWords.variable(of: $0.serverOptions) }
    }

    /// Runs a check in the working directory of the server, where the relative paths of its zoo.cfg begin.
    func inItsFolder<Result>(_ check: () -> Result) -> Result {
        guard let own = Files.target(ofLink: "/proc/self/cwd"),
            (try? Files.changeDirectory(to: "/proc/\(pid)/cwd")) != nil
        else { return check() }
        defer { try? Files.changeDirectory(to: own) }
        return check()
    }

    /// Returns the absolute path of a file that a process names.
    private static func absolute(_ path: String, in pid: Int32) -> String? {
        if path.hasPrefix("/") { return path }
        return Files.target(ofLink: "/proc/\(pid)/cwd").map { $0 + "/" + path }
    }

    /// Returns the product that a process belongs to; nil for other programs.
    static func product(of pid: Int32) -> ServerProduct? {
        let words = (KernelFile.text("/proc/\(pid)/cmdline") ?? "").split(separator: "\0")
        return product(in: words.map(String.init))
    }

    /// Returns the product that the command line of a server belongs to; nil for other programs.
    static func product(in words: [String]) -> ServerProduct? {
        guard configuration(in: words) != nil else { return nil }
        return words.contains(java) ? .apache : .aviary
    }

    /// Returns the client port of the server that starts from this file.
    private static func clientPort(in path: String, of pid: Int32) -> Int? {
        func text(_ name: String) -> String? {
            guard let path = absolute(name, in: pid) else { return nil }
            return ((try? AtomicFile.read(path, in: POSIXFileSystem())) ?? nil)
                .map { FileText.decode($0) }
        }
        guard let file = text(path) else { return nil }
        let configuration = ServerConfiguration.parse(file, file: path).configuration
        if let port = configuration.clientPort { return Int(port) }
        // The port is in the server's own line, in zoo.cfg or in the dynamic file.
        var membership: Membership? = configuration.membership
        if let dynamic = configuration.dynamicConfigFile {
            membership = text(dynamic).flatMap { try? DynamicFile.parse($0, file: dynamic) }
        }
        guard let mark = text(configuration.dataDirectory + "/myid"),
            let id = try? MyID.parse(mark, file: "")
        else { return nil }
        return membership?.member(id)?.client.map { Int($0.port) }
    }

    /// Returns the process of this machine that listens at a port; nil if this user sees none.
    static func listener(at port: Int) -> RunningProcess? {
        let sockets = listeningSockets.filter { $0.value == port }
        let owner = ProcessTable.ids.first { ports(of: $0, among: sockets)?.isEmpty == false }
        return owner.flatMap { RunningProcess(of: $0) }
    }

    /// Returns the ports of those sockets that a process has; nil if this user may not see them.
    static func ports(of pid: Int32, among sockets: [String: Int]) -> Set<Int>? {
        guard let names = try? POSIXFileSystem().list("/proc/\(pid)/fd") else { return nil }
        return Set(
            names.compactMap { sockets[Files.target(ofLink: "/proc/\(pid)/fd/\($0)") ?? ""] })
    }

    /// The ports of this machine's listening sockets, by the name that a link in /proc gives them.
    static var listeningSockets: [String: Int] {
        // The columns are: number, address:port, peer, state, and as the tenth the inode.
        var sockets: [String: Int] = [:]
        for line in KernelFile.lines("/proc/net/tcp") + KernelFile.lines("/proc/net/tcp6") {
            let columns = line.split(separator: " ")
            guard columns.count > 9, columns[3] == "0A" else { continue }
            sockets["socket:[\(columns[9])]"] = Int(columns[1].suffix(4), radix: 16)
        }
        return sockets
    }
}
