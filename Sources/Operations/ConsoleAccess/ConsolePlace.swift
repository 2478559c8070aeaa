import Configuration
package import Ensembles
import ServerHosts
import ServerProbes

/// The console of an ensemble: the page that one of its servers shows.
package struct ConsolePlace {
    /// The server that shows the page.
    package let server: Int
    private var host: String
    package private(set) var port: Int
    private let scheme: String
    /// Whether a browser on this machine can open the page at once.
    ///
    /// Otherwise a relay leads there: the server is in a container, or answers only its own host.
    private var isDirect: Bool
    private let isOnOtherHost: Bool

    /// The address for a browser on this machine; nil if it needs a relay.
    package var address: String? {
        isDirect ? "\(scheme)://\(ProbeAddress(host: host, port: port).text)/console" : nil
    }

    /// The address in JSON.
    ///
    /// That of a server on another host works as soon as a tunnel or a relay leads there.
    package var plannedAddress: String? {
        address ?? (isOnOtherHost ? "\(scheme)://localhost:\(port)/console" : nil)
    }

    /// Returns the same page, behind a relay if it needs one; `binary` runs the relay.
    ///
    /// A server on another host also gets the findings of this machine's doctor from now on.
    package func reachable(from folder: EnsembleFolder, binary: String) throws -> ConsolePlace {
        guard !isDirect else {
            // The page is of use without findings too, and then says where to get them.
            if isOnOtherHost {
                _ = try? ConsoleRelay.start(
                    to: port, of: server, folder, binary: binary, isOnlyForFindings: true)
            }
            return self
        }
        var place = self
        place.port = try ConsoleRelay.start(to: port, of: server, folder, binary: binary)
        place.host = "localhost"
        place.isDirect = true
        return place
    }

    /// Finds the first running server that has a console; nil if there is none.
    package static func find(_ ensemble: ManagedEnsemble) -> ConsolePlace? {
        for case (let folder, let port?) in zip(ensemble.servers, ports(of: ensemble.servers)) {
            if let place = ConsolePlace(folder, port: port) { return place }
        }
        return nil
    }

    /// Returns the admin port of each server; nil for one that does not run, or has none.
    ///
    /// Only the server knows whether it could open its port.
    static func ports(of servers: [ServerFolder]) -> [Int?] {
        let running = servers.indices.filter { ServerProcess(servers[$0]).pid != nil }
        let answers = ProbeAddress.ask("mntr", running.map { servers[$0].clientPlace })
        var ports = [Int?](repeating: nil, count: servers.count)
        for (index, answer) in zip(running, answers) {
            ports[index] = ServerFigures(answer).count("zk_admin_port")
        }
        return ports
    }

    /// Whether the servers of this launcher will have a console.
    package static func isExpected(of ensemble: ManagedEnsemble) -> Bool {
        ensemble.servers.contains { folder in
            // Another program can be an earlier release, or Apache ZooKeeper.
            guard folder.server.binary == nil else { return false }
            let settings = folder.settings
            return settings.admin.isEnabled && settings.console.audience != .off
        }
    }

    private init?(_ folder: ServerFolder, port: Int) {
        let settings = folder.settings
        guard settings.console.audience != .off else { return nil }
        server = folder.server.id
        host = folder.clientHost
        self.port = port
        scheme = settings.admin.needsTLS && !folder.needsTLSRelay ? "https" : "http"
        isOnOtherHost = folder.spec.runtime == .ssh
        switch folder.spec.runtime {
        case _ where folder.needsTLSRelay, .docker: isDirect = false
        case .ssh: isDirect = settings.console.audience == .all || MachineProbe.isHere(host)
        default: isDirect = true
        }
    }

    /// Returns the command that makes a port of another machine a port of the user's own one.
    package static func tunnel(_ port: Int, to host: String) -> String {
        "ssh -L \(port):localhost:\(port) \(host)"
    }
}
