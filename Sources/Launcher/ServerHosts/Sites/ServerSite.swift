// The site of a server's files and process. It covers all differences between this machine,
// containers and other hosts; all other code asks the site.

import Configuration
package import Messages
package import ServerProbes
package import Specs
package import Storage
internal import Synchronization
package import SystemCalls

/// A place where servers run.
package protocol ServerSite: AnyObject, Sendable {
    /// The file system that contains the servers' files.
    var fileSystem: any FileSystem { get }
    /// The host at which this machine reaches the client ports; nil means each server's own host.
    var clientHost: String? { get }
    /// Returns the ensemble's folder at this site.
    ///
    /// On this machine the folder is `folder`.
    func home(_ folder: String) -> String
    /// Returns the process id; nil if the server does not run, or if `problem` has a reason why
    /// that is unknown.
    func pid(of folder: ServerFolder) -> Int32?
    /// Returns the same, but throws if the state is unknown, because unknown does not mean stopped.
    func look(_ folder: ServerFolder) throws(LauncherError) -> Int32?
    /// Returns the resources that the process has used.
    func usage(of folder: ServerFolder, _ pid: Int32) -> ProcessUsage?
    /// Sends a signal; returns false if the server does not run.
    func signal(_ signal: Signal, to folder: ServerFolder) throws(LauncherError) -> Bool
    /// Starts a server; `sockets` are the ports that this machine has reserved for it.
    func start(
        _ folder: ServerFolder, _ binary: String,
        _ sockets: [(name: String, socket: PortReservation)]
    ) throws(LauncherError)
    /// Keeps the site from restarting a server that does not run at this moment.
    func keepStopped(_ folder: ServerFolder)
    /// The reason why the site cannot be reached; nil if it can be, or before the first attempt.
    var problem: String? { get }
    /// Makes sure that the binary or image is available.
    ///
    /// Call it before any server is stopped.
    func require(_ binary: String) throws(LauncherError)
    /// The way in which the launcher handles the servers' ports before a start.
    var reservesPorts: PortUse { get }
    /// Removes what stopped servers have left, such as containers or units.
    ///
    /// Data is kept.
    func dismantle(_ folders: [ServerFolder])
    /// Inspects a data directory for the doctor.
    ///
    /// With `measuresSpeed` false, nothing is written.
    func inspect(_ path: String, measuresSpeed: Bool) -> DirectoryFacts
    /// Returns the addresses of a server's host name; nil if it has none.
    ///
    /// The list is empty if this machine does not need to know the name.
    func addresses(of host: String) -> [String]?
    /// Returns the ports of a server that are in use.
    func taken(_ ports: Ports) -> [ServerFacts.TakenPort]
    /// The clock of the site; nil if it is this machine's clock.
    var clock: ClockFact? { get }
    /// Returns a command whose input and output are a connection to a port of the server.
    ///
    /// `place` is the port as the server's own machine or container knows it. Nil means that this machine
    /// knows it by the same address.
    func passage(to place: ServerPlace, of folder: ServerFolder) -> [String]?
    /// Returns a command that runs this program with these words, where the server runs.
    func command(_ words: [String], beside folder: ServerFolder) -> [String]
}

extension ServerSite {
    var problem: String? { nil }
    package func keepStopped(_ folder: ServerFolder) {}
    package func look(_ folder: ServerFolder) throws(LauncherError) -> Int32? {
        if let pid = pid(of: folder) { return pid }
        if let problem { throw LauncherError(.unreachable, problem) }
        return nil
    }
    var clock: ClockFact? { nil }
    package func passage(to place: ServerPlace, of folder: ServerFolder) -> [String]? { nil }
    package func command(_ words: [String], beside folder: ServerFolder) -> [String] {
        // For the program that starts the command, /proc/self would be itself.
        [RemoteSite.ownProgram.replacing("/proc/self/", with: "/proc/\(OwnProcess.id)/")] + words
    }
    package func require(_ binary: String) throws(LauncherError) {}
    func inspect(_ path: String, measuresSpeed: Bool) -> DirectoryFacts {
        MachineProbe.inspect(path, measuresSpeed: measuresSpeed)
    }
    package func addresses(of host: String) -> [String]? { FourLetterClient.names(of: host) }
    func taken(_ ports: Ports) -> [ServerFacts.TakenPort] { MachineProbe.taken(ports) }
}

/// A file system that can remove a folder with its whole content in one step.
package protocol TreeRemover {
    func removeTree(_ path: String) throws(StorageError)
}

/// The way in which the launcher handles ports before a start.
package enum PortUse: Sendable {
    /// The launcher binds the ports and hands them over to the server.
    case handedOver
    /// The launcher only checks whether the ports are free.
    case lookedAt
    /// The ports are on another machine.
    case elsewhere
}

/// This machine, where each server is a process in its own session.
final class LocalSite: ServerSite {
    static let shared = LocalSite()

    let fileSystem: any FileSystem = POSIXFileSystem()
    var clientHost: String? { nil }
    var reservesPorts: PortUse { .handedOver }

    func home(_ folder: String) -> String { folder }
    func pid(of folder: ServerFolder) -> Int32? { LocalProcess(folder).pid }
    func usage(of folder: ServerFolder, _ pid: Int32) -> ProcessUsage? { ProcessUsage.of(pid) }
    func signal(_ signal: Signal, to folder: ServerFolder) throws(LauncherError) -> Bool {
        try LocalProcess(folder).signal(signal)
    }
    func start(
        _ folder: ServerFolder, _ binary: String,
        _ sockets: [(name: String, socket: PortReservation)]
    ) throws(LauncherError) {
        // The launcher has reserved the client port at all addresses.
        for (name, socket) in sockets where name == "client" {
            guard let address = folder.clientAddress, address != "0.0.0.0" else { continue }
            do { try socket.move(to: address) } catch {
                throw LauncherError(
                    "server \(folder.server.id) cannot listen for clients at "
                        + "\(HostName.bracketed(address)):\(socket.port): \(error). "
                        + "'ip address' lists the addresses of this machine. Write one of them into "
                        + "the spec as listen")
            }
        }
        try LocalProcess(folder).start(binary, sockets)
    }
    func dismantle(_ folders: [ServerFolder]) {}
}

/// The hosts in use, each of one ensemble; connections to them last as long as the program.
package enum Sites {
    private static let known = Mutex<[String: any ServerSite]>([:])

    /// Returns the host of a server of the ensemble in `folder`, according to the runtime of its spec.
    package static func site(
        of server: ServerSpec, in spec: EnsembleSpec, folder: String
    ) -> any ServerSite {
        switch spec.runtime {
        // The launcher has no files of external servers, and never starts them.
        case .process, .external: return LocalSite.shared
        case .docker: return site(folder) { ContainerSite() }
        case .ssh:
            let settings = spec.ssh ?? SSHSettings()
            return site("\(folder) \(server.host) \(settings)") {
                RemoteSite(server.host, settings)
            }
        }
    }

    private static func site(_ key: String, _ make: () -> any ServerSite) -> any ServerSite {
        known.withLock { known in
            let site = known[key] ?? make()
            known[key] = site
            return site
        }
    }
}

/// The process of one server, at any site.
package struct ServerProcess {
    let folder: ServerFolder

    /// Creates a handle for the process of the server in this folder.
    package init(_ folder: ServerFolder) { self.folder = folder }

    /// The id of the server.
    package var id: Int { folder.server.id }

    /// The process id; nil if the server does not run, or if that is unknown.
    package var pid: Int32? { folder.site.pid(of: folder) }

    /// Sends a signal; returns false if the server does not run.
    @discardableResult
    package func signal(_ signal: Signal) throws(LauncherError) -> Bool {
        try folder.site.signal(signal, to: folder)
    }
}
