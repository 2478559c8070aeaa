// Recognizes the servers of this machine by their command lines, whatever has started them.

internal import SystemCalls

/// A running server of this machine, of either product.
package struct LocalServer: Equatable, Sendable {
    /// The id of its process.
    package var pid: Int32
    /// The path of its zoo.cfg.
    package var configuration: String
    /// The systemd unit that runs it; nil if there is none.
    package var unit: String?
    /// Another program that may start it again; nil if none is known.
    package var supervisor: String?

    package init(pid: Int32, configuration: String, unit: String? = nil) {
        self.pid = pid
        self.configuration = configuration
        self.unit = unit
    }

    /// Kills the servers that were started with a zoo.cfg below this folder, also if it is deleted.
    package static func killAll(below folder: String) {
        for pid in ProcessTable.ids {
            let path = configuration(in: ProcessTable.arguments(of: pid))
            if path?.hasPrefix(folder + "/") ?? false { try? Signal.kill.send(to: pid) }
        }
    }

    /// The main class of Apache ZooKeeper's server.
    package static let java = "org.apache.zookeeper.server.quorum.QuorumPeerMain"

    /// Returns the path of the zoo.cfg in the command line of a server; nil for other programs.
    package static func configuration(in words: [String]) -> String? {
        if let place = words.firstIndex(of: java) { return words.dropFirst(place + 1).first }
        // The copies on hosts have the build in their names.
        let name = words.first?.split(separator: "/").last ?? ""
        let isOurs = name == "aviary" || name.hasPrefix("aviary-")
        return isOurs && words.dropFirst().first == "server" ? words.dropFirst(2).first : nil
    }
}
