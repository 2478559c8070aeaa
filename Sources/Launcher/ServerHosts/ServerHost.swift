// Where the files and the process of a server are: on this machine, in a container, or on another
// host. `Hosts` has the one switch that chooses.

import Dispatch
package import Messages
package import ServerProbes
package import Specs
package import Storage
internal import Synchronization
package import SystemCalls

/// A machine or an engine that runs servers, with their files; `HostedRuntime` builds on it.
package protocol ServerHost: AnyObject, Sendable {
    /// The file system that contains the servers' files.
    var fileSystem: any FileSystem { get }
    /// The host at which this machine reaches the client ports; nil means each server's own host.
    var clientHost: String? { get }
    /// Returns the ensemble's folder at this host.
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
    /// Keeps the host from restarting a server that does not run at this moment.
    func keepStopped(_ folder: ServerFolder)
    /// Whether the host is another machine, which can fail on its own.
    var isRemote: Bool { get }

    /// Connects if there is no connection; if that fails, `problem` has the reason.
    func connect()

    /// The reason why no connection could be made; nil if it could.
    var obstacle: String? { get }

    /// The reason why the host cannot be reached; nil if it can be, or before the first attempt.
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
    /// The clock of the host; nil if it is this machine's clock.
    var clock: ClockFact? { get }
    /// Returns a command whose input and output are a connection to a port of the server.
    ///
    /// `place` is the port as the server's own machine or container knows it. Nil means that this machine
    /// knows it by the same address.
    func tunnel(to place: ProbeAddress, of folder: ServerFolder) -> [String]?
    /// Returns a command that runs this program with these words, where the server runs.
    func command(_ words: [String], beside folder: ServerFolder) -> [String]
}

extension ServerHost {
    var problem: String? { nil }
    var isRemote: Bool { false }
    var obstacle: String? { nil }
    func connect() {}
    package func keepStopped(_ folder: ServerFolder) {}
    package func look(_ folder: ServerFolder) throws(LauncherError) -> Int32? {
        if let pid = pid(of: folder) { return pid }
        if let problem { throw LauncherError(.unreachable, problem) }
        return nil
    }
    var clock: ClockFact? { nil }
    package func tunnel(to place: ProbeAddress, of folder: ServerFolder) -> [String]? { nil }
    package func command(_ words: [String], beside folder: ServerFolder) -> [String] {
        // For the program that starts the command, /proc/self would be itself.
        [SSHHost.ownProgram.replacing("/proc/self/", with: "/proc/\(OwnProcess.id)/")] + words
    }
    package func require(_ binary: String) throws(LauncherError) {}
    package func inspect(_ path: String, measuresSpeed: Bool) -> DirectoryFacts {
        MachineProbe.inspect(path, measuresSpeed: measuresSpeed)
    }
    package func addresses(of host: String) -> [String]? { Probe.names(of: host) }
    package func taken(_ ports: Ports) -> [ServerFacts.TakenPort] { MachineProbe.taken(ports) }
}

extension [ServerFolder] {
    /// Connects to the hosts of these servers, all at once.
    package func connect() {
        _ = askRemoteHosts { remote in
            remote.connect()
            return nil
        }
    }

    /// The reasons why hosts of these servers cannot be reached.
    package var hostObstacles: [String] { askRemoteHosts { $0.obstacle } }

    /// Whether another host has the folder of their ensemble; nothing is copied there.
    package var anyHostHasEnsemble: Bool {
        guard let path = first?.ensemblePath else { return false }
        return !askRemoteHosts { ($0 as? SSHHost)?.has(path) == true ? "" : nil }.isEmpty
    }

    private func askRemoteHosts(_ question: @Sendable (any ServerHost) -> String?) -> [String] {
        var seen: Set<ObjectIdentifier> = []
        let all = map(\.host).filter { $0.isRemote && seen.insert(ObjectIdentifier($0)).inserted }
        let answers = Mutex([String?](repeating: nil, count: all.count))
        DispatchQueue.concurrentPerform(iterations: all.count) { index in
            let answer = question(all[index])
            answers.withLock { $0[index] = answer }
        }
        return answers.withLock { $0.compactMap(\.self) }
    }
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

/// The hosts in use, each of one ensemble; connections to them last as long as the program.
package enum Hosts {
    private static let known = Mutex<[String: any ServerHost]>([:])

    /// Returns the host of a server of the ensemble in `folder`, according to the runtime of its spec.
    package static func host(
        of server: ServerSpec, in spec: EnsembleSpec, folder: String
    ) -> any ServerHost {
        switch spec.runtime {
        // The launcher has no files of external servers, and never starts them.
        case .process, .external: return ProcessHost.shared
        case .docker: return host(folder) { DockerHost() }
        case .ssh:
            let settings = spec.ssh ?? SSHSettings()
            return host("\(folder) \(server.host) \(settings)") {
                SSHHost(server.host, settings)
            }
        }
    }

    private static func host(_ key: String, _ make: () -> any ServerHost) -> any ServerHost {
        known.withLock { known in
            let host = known[key] ?? make()
            known[key] = host
            return host
        }
    }
}

/// The process of one server, at any host.
package struct ServerProcess {
    let folder: ServerFolder

    /// Creates a handle for the process of the server in this folder.
    package init(_ folder: ServerFolder) { self.folder = folder }

    /// The id of the server.
    package var id: Int { folder.server.id }

    /// The process id; nil if the server does not run, or if that is unknown.
    package var pid: Int32? { folder.host.pid(of: folder) }

    /// Sends a signal; returns false if the server does not run.
    @discardableResult
    package func signal(_ signal: Signal) throws(LauncherError) -> Bool {
        try folder.host.signal(signal, to: folder)
    }
}
