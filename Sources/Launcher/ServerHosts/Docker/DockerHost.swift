// Servers in containers of this machine's engine, which is controlled by its command line. An
// ensemble has its own network, and a server its own volume. The volume is the server's folder, at
// the same path in the container.

import Formats
import Messages
internal import ServerProbes
internal import Specs
internal import Storage
internal import Synchronization
import SystemCalls

/// The containers of one ensemble on this machine.
final class DockerHost: ServerHost {

    let fileSystem: any FileSystem = POSIXFileSystem()
    var clientHost: String? { "localhost" }
    var reservesPorts: PortUse { .lookedAt }
    private let seen = Mutex<Inventory>(Inventory())

    /// The running containers of a moment ago.
    ///
    /// A new look takes as long as starting the engine's client twice.
    private struct Inventory {
        var time = -1.0

        var pids: [String: Int32] = [:]
        /// The processes of paused containers.
        ///
        /// The kernel shows them like any other process.
        var paused: Set<Int32> = []
        /// The reason why the state is unknown.
        var problem: String?
    }

    var problem: String? { seen.withLock { $0.problem } }

    func home(_ folder: String) -> String { folder }

    /// Returns no addresses, because only the containers' network knows their names.
    func addresses(of host: String) -> [String]? { [] }

    /// Returns the client ports in use.
    ///
    /// The other ports are in the containers' own network.
    func taken(_ ports: Ports) -> [ServerFacts.TakenPort] {
        MachineProbe.taken(ports).filter { $0.name.hasSuffix("client") }
    }

    func pid(of folder: ServerFolder) -> Int32? {
        seen.withLock { inventory in
            if MonotonicClock.seconds() - inventory.time > 0.15 {
                inventory = DockerHost.look(folder.ensemblePath)
                // A busy engine needs longer than that time for one answer.
                inventory.time = MonotonicClock.seconds()
            }
            return inventory.pids[folder.path]
        }
    }

    private func forget() { seen.withLock { $0.time = -1 } }

    /// Returns the processes of running containers, by the folders of their servers.
    private static func look(_ ensemble: String) -> Inventory {
        var found = Inventory()
        let list = docker(["ps", "-q", "--filter", "label=aviary.ensemble=\(ensemble)"])
        let ids = list.output.split(separator: "\n").map(String.init)
        guard list.code == 0 else {
            found.problem = complaint(list)
            return found
        }
        guard !ids.isEmpty else { return found }
        let form = "{{index .Config.Labels \"aviary.folder\"}}\t{{.State.Status}}\t{{.State.Pid}}"
        let states = docker(["inspect", "--format", form] + ids)
        // One container may have ended since, but the state of the others is known.
        guard states.code == 0 || states.errors.lowercased().contains("no such") else {
            found.problem = complaint(states)
            return found
        }
        for line in states.output.split(separator: "\n") {
            let words = line.split(separator: "\t")
            guard words.count == 3, ["running", "paused"].contains(words[1]),
                let pid = Int32(words[2])
            else { continue }
            found.pids[String(words[0])] = pid
            if words[1] == "paused" { found.paused.insert(pid) }
        }
        return found
    }

    private static func complaint(_ result: CommandResult) -> String {
        "docker: \(result.complaint). The state of its containers is unknown. 'docker info' "
            + "shows whether the engine runs, and whether you may use it"
    }

    private static func docker(_ words: [String], seconds: Double = 60) -> CommandResult {
        Command.run(["docker"] + words, seconds: seconds)
    }

    func usage(of folder: ServerFolder, _ pid: Int32) -> ProcessUsage? {
        let isPaused = seen.withLock { $0.paused.contains(pid) }
        guard OwnMachine.isLinux else {
            // The engine runs in a virtual machine, so its process ids mean nothing here.
            return isPaused
                ? ProcessUsage(processorSeconds: 0, ageSeconds: 1, residentBytes: 0, isPaused: true)
                : nil
        }
        var usage = ProcessUsage.of(pid)
        if isPaused { usage?.isPaused = true }
        return usage
    }

    func signal(_ signal: Signal, to folder: ServerFolder) -> Bool {
        guard signal != .probe else { return pid(of: folder) != nil }
        defer { forget() }
        guard let id = DockerHost.containers(folder, all: false).first else { return false }
        func tell(_ words: String...) -> Bool { DockerHost.docker(words + [id]).code == 0 }
        // Docker never restarts a container that has received a signal by 'docker kill'.
        if signal == .stop { return tell("pause") }
        let isFrozen = tell("unpause")
        if signal == .resume {
            // An earlier release paused servers with a signal.
            let hasSignal =
                OwnMachine.isLinux && pid(of: folder).flatMap(ProcessUsage.of)?.isPaused == true
            return isFrozen || !hasSignal || tell("kill", "--signal", "CONT")
        }
        return tell("kill", "--signal", signal.name ?? String(signal.number))
    }

    /// Removes a container that the engine is about to restart.
    ///
    /// A container in a crash loop does not run between two attempts, but the engine would start it
    /// again.
    func keepStopped(_ folder: ServerFolder) {
        defer { forget() }
        let restarting = DockerHost.docker([
            "ps", "-aq", "--filter", "label=aviary.folder=\(folder.path)", "--filter",
            "status=restarting",
        ])
        DockerHost.remove(restarting.output.split(separator: "\n").map(String.init))
    }

    private static func containers(_ folder: ServerFolder, all: Bool) -> [String] {
        let words = ["ps", all ? "-aq" : "-q", "--filter", "label=aviary.folder=\(folder.path)"]
        return docker(words).output.split(separator: "\n").map(String.init)
    }

    func start(
        _ folder: ServerFolder, _ binary: String,
        _ sockets: [(name: String, socket: PortReservation)]
    ) throws(LauncherError) {
        defer { forget() }
        try prepare(folder)
        let server = folder.server
        let keys =
            folder.spec.tlsStage == .required
            ? " --keys-of " + ShellWord.quoted(folder.configurationPath) : ""
        var words = [
            "run", "-d", "--name", folder.containerName, "--hostname", server.host,
            "--network", folder.networkName, "--network-alias", server.host,
            "--read-only", "--cap-drop", "ALL",
            "--security-opt", "no-new-privileges", "--restart", "unless-stopped",
            "--stop-timeout", "15", "--label", "aviary.ensemble=\(folder.ensemblePath)",
            "--label", "aviary.folder=\(folder.path)",
            "--volume", "\(folder.containerName):\(folder.path)",
            "--env", "ZOO_MY_ID=\(server.id)", "--env", "AVIARY_LOG_FILE=\(folder.logPath)",
            // Only containers know the members' names. In zoo.cfg this default would be a pending
            // change of every older ensemble. The same key in the spec overrides it.
            "--env", "JDK_JAVA_OPTIONS=-Dzookeeper.aviary.advertiseAddresses=never",
            "--health-cmd", "aviary health --live --server localhost:\(server.ports.client)" + keys,
        ]
        for name in ["AVIARY_LOG_LEVEL", "AVIARY_LOG_FORMAT", "AVIARY_CORES"]
        where ProcessEnvironment[name] != nil {
            words += ["--env", name]
        }
        words += ContainerEngine.current.userOptions
        for path in [server.dataDir, server.dataLogDir].compactMap({ $0 }) {
            words += ["--volume", "\(path):\(path)"]
        }
        for path in try MountedFiles.paths(server, of: folder.spec) {
            words += ["--mount", DockerHost.mount(path)]
        }
        for (kind, port) in server.ports.published {
            let address = folder.spec.publishAddress(of: server, kind).map { $0 + ":" } ?? ""
            words += ["--publish", "\(address)\(port):\(port)"]
        }
        words += [binary, "zkServer.sh", "start-foreground", folder.configurationPath]
        let started = DockerHost.docker(words)
        guard started.code == 0 else {
            throw LauncherError(
                "server \(server.id) could not be started: docker: \(started.complaint)")
        }
    }

    /// Returns the option that mounts a file or folder at its own path.
    ///
    /// A missing file is then an error. With a volume it would become a folder.
    static func mount(_ path: String, isReadOnly: Bool = true) -> String {
        // The option is a line of CSV.
        let words = ["type=bind", "source=\(path)", "target=\(path)"]
        return (words + (isReadOnly ? ["readonly"] : [])).map { word in
            word.utf8.contains(where: ",\"\r\n".utf8.contains)
                ? "\"" + word.escaping(["\"": "\"\""]) + "\"" : word
        }.joined(separator: ",")
    }

    func tunnel(to place: ProbeAddress, of folder: ServerFolder) -> [String]? {
        // The image has this small 'nc'. With -N it tells the server when the caller has hung up.
        ["docker", "exec", "-i", folder.containerName, "nc", "-N", place.host, String(place.port)]
    }

    func command(_ words: [String], beside folder: ServerFolder) -> [String] {
        ["docker", "exec", "-i", folder.containerName, "aviary"] + words
    }

    func require(_ binary: String) throws(LauncherError) {
        guard DockerHost.docker(["image", "inspect", binary]).code != 0 else { return }
        let pulled = DockerHost.docker(["pull", binary], seconds: 1800)
        guard pulled.code != 0 else { return }
        throw LauncherError(
            "there is no image \(binary) on this machine, and docker cannot pull it: "
                + "\(pulled.complaint). 'docker image ls' lists the images. To build this "
                + "program's: 'docker build -f docker/Dockerfile -t aviary .'")
    }

    /// Creates the network of an ensemble if it is missing.
    static func makeNetwork(_ name: String, of ensemble: String) throws(LauncherError) {
        guard docker(["network", "inspect", name]).code != 0 else { return }
        let made = docker(["network", "create", "--label", "aviary.ensemble=\(ensemble)", name])
        guard made.code == 0 || made.errors.contains("already exists") else {
            throw LauncherError(
                "docker: \(made.complaint). 'docker info' shows whether the engine runs, and "
                    + "whether you may use it")
        }
    }

    /// Creates the network and the volume, and removes an earlier container of this name.
    private func prepare(_ folder: ServerFolder) throws(LauncherError) {
        try DockerHost.makeNetwork(folder.networkName, of: folder.ensemblePath)
        let old = DockerHost.containers(folder, all: true)
        DockerHost.remove(old)
        let volume = DockerHost.docker([
            "volume", "create", "--label", "aviary.ensemble=\(folder.ensemblePath)", "--opt",
            "type=none", "--opt", "o=bind",
            "--opt", "device=\(folder.path)", folder.containerName,
        ])
        // Docker returns an existing volume of this name, and Podman refuses to make it again. It may
        // have another folder.
        guard volume.code == 0 || volume.errors.contains("already exists") else {
            throw LauncherError("docker: \(volume.complaint)")
        }
        let device = DockerHost.docker([
            "volume", "inspect", "--format", "{{index .Options \"device\"}}", folder.containerName,
        ]).output.split(separator: "\n").first.map(String.init)
        guard device == folder.path else {
            throw LauncherError(
                "the volume \(folder.containerName) belongs to another ensemble of this name, in "
                    + "\(device ?? "an unknown folder"). Give this ensemble another name, or remove the "
                    + "volume if that ensemble is gone (its folder stays): docker volume rm "
                    + folder.containerName)
        }
    }

    /// Removes containers and the unnamed volumes that come with the image; named volumes stay.
    private static func remove(_ containers: [String]) {
        if !containers.isEmpty { _ = docker(["rm", "-f", "-v"] + containers) }
    }

    func dismantle(_ folders: [ServerFolder]) {
        defer { forget() }
        for folder in folders {
            let left = DockerHost.containers(folder, all: true)
            DockerHost.remove(left)
            _ = DockerHost.docker(["volume", "rm", folder.containerName])
        }
        // The network stays as long as it has a container.
        if let network = folders.first?.networkName {
            _ = DockerHost.docker(["network", "rm", network])
        }
    }
}

extension ServerFolder {
    /// The folder of the ensemble.
    package var ensemblePath: String { path.lastIndex(of: "/").map { String(path[..<$0]) } ?? path }

    private var ensembleName: String {
        ensemblePath.split(separator: "/").last.map(String.init) ?? ""
    }

    /// The name of the server's container and of its volume.
    fileprivate var containerName: String { "aviary-\(ensembleName)-\(server.id)" }

    /// The network of the ensemble.
    var networkName: String { "aviary-\(ensembleName)" }
}
