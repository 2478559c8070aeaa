// The container as this process finds it, and the steps that carry out a plan.

import Configuration
import Messages
package import ServerDriver
import Storage
package import SystemCalls

/// This process as the entry point of a container.
package enum Container {
    /// Names of ZooKeeper's scripts.
    ///
    /// A program that is started under one of these names acts as that script.
    package static let scripts: Set<String> = [
        "zkServer.sh", "zkCli.sh", "zkCleanup.sh", "docker-entrypoint.sh",
    ]

    /// Returns the variables, host name and files of the container, with the arguments of this
    /// start.
    static func situation(
        _ arguments: [String], files: ContainerReader = ContainerReader()
    ) -> ContainerSituation {
        var situation = ContainerSituation(
            variables: variables, arguments: arguments, hostName: OwnProcess.hostName,
            read: { files.text($0) }, list: { files.names(in: $0) })
        situation.isContainer = isContainer
        return situation
    }

    /// The client address of the container's own server.
    package static var client: (host: String, port: Int) {
        (try? ContainerPlanner.plan(situation([])))?.client ?? ("localhost", 2181)
    }

    /// The way to ask the server in this container about its health; nil if none runs.
    package static var health: (way: ContainerHealth, access: ContainerAccess)? {
        (try? ContainerPlanner.running(in: situation([]))).map { ($0.health, $0.access) }
    }

    /// The plan of the server that runs in this container, and the path of its zoo.cfg; nil if none runs.
    package static var running: (plan: ContainerPlan, configuration: String)? {
        guard isContainer, let plan = try? ContainerPlanner.running(in: situation([])),
            let path = plan.startedConfiguration
        else { return nil }
        // With a read-only root, the file is in the data directory.
        let paths = [path] + plan.storage.prefix(1).map { $0 + "/zoo.cfg" }
        return paths.first { FileStatus($0) != nil }.map { (plan, $0) }
    }

    /// Returns the plan for these arguments, and changes nothing.
    package static func plan(_ arguments: [String], subcommands: Set<String> = [])
        throws(ContainerProblems) -> ContainerPlan
    {
        try ContainerPlanner.plan(situation(arguments), subcommands: subcommands)
    }

    /// Returns the zoo.cfg that a start would write with other variables; nil unsets one.
    package static func configuration(
        _ arguments: [String], changing more: [String: String?]
    ) throws(ContainerProblems) -> String? {
        var found = situation(arguments)
        for (name, value) in more { found.variables[name] = value }
        let plan = try ContainerPlanner.plan(found)
        return plan.files.first { $0.path == plan.startedConfiguration }?.text
    }

    /// Whether `prepare` gives up the rights of root when it starts a server.
    package static var dropsRights: Bool { isFirst() && ContainerRights.successor() != nil }

    /// Whether this is a container's first process, or the child of a small init process.
    ///
    /// Users start all other processes themselves, so those keep their rights.
    private static func isFirst() -> Bool {
        isContainer && (OwnProcess.id == 1 || OwnProcess.parent <= 1)
    }

    /// Plans a start, and creates its directories and files.
    ///
    /// A process that was started as root reads everything as root and gives the folders to the
    /// image's user. It has dropped the rights of root when this method returns. Mistakes in the environment
    /// are thrown as `ContainerProblems`. `more` replaces variables of the environment.
    package static func prepare(
        _ arguments: [String], subcommands: Set<String>, adding more: [String: String] = [:]
    ) throws
        -> ContainerPlan
    {
        let files = ContainerReader()
        var found = situation(arguments, files: files)
        found.variables.merge(more) { _, new in new }
        found.countHosts = { name in
            // A host can have an address of each family.
            let families = Dictionary(grouping: NetworkAddress.resolve(name, 1), by: \.isIPv6)
            return families.values.map { Set($0).count }.max() ?? 0
        }
        let plan = try ContainerPlanner.plan(found, subcommands: subcommands)
        guard let path = plan.startedConfiguration else { return plan }
        try requireContainer(found.variables)
        try files.requireRead(configuration: path)
        var written: ContainerPlan
        if isFirst(), let user = ContainerRights.successor() {
            // Some network file systems deny root what they allow other users.
            let first = try? write(plan, path, found)
            let folders = (first ?? plan).ownFolders
            let count = ContainerRights.give(folders, to: user)
            try ContainerRights.become(user)
            written = try first ?? write(plan, path, found)
            written.notes.insert(
                "started as root: gave \(count) files and folders in "
                    + "\(folders.joined(separator: ", ")) to \(user), and continues as \(user)",
                at: 0)
        } else {
            written = try write(plan, path, found)
        }
        try ContainerRights.check(written.storage)
        return written
    }

    /// Writes a plan.
    ///
    /// If the folder for zoo.cfg is not writable, the configuration goes into the data directory.
    private static func write(
        _ plan: ContainerPlan, _ path: String, _ situation: ContainerSituation
    ) throws -> ContainerPlan {
        do {
            try write(plan)
            return plan
        } catch {
            guard let data = plan.directories.first, !path.hasPrefix(data + "/") else {
                throw error
            }
            var situation = situation
            situation.variables["ZOO_CONF_DIR"] = data
            let other = try ContainerPlanner.plan(situation)
            try write(other)
            return other
        }
    }

    package static var isOwnImage: Bool {
        Files.resolved("/docker-entrypoint.sh") == "/usr/local/bin/aviary"
    }

    private static var isContainer: Bool { ContainerKind.current != nil }

    /// Refuses a start outside a container: it would create directories at the root of the user's
    /// machine.
    private static func requireContainer(_ variables: [String: String]) throws {
        guard !isContainer, variables["ZOO_DATA_DIR"] == nil else { return }
        let message: Message = """
            this is not a container, and 'aviary entrypoint' would create /data, /datalog and \
            /conf here. '\(run: .up)' starts an ensemble on this machine. To store the data \
            elsewhere, set ZOO_DATA_DIR
            """
        throw LauncherError(.misused, message)
    }

    /// Creates the directories and files of a plan.
    private static func write(_ plan: ContainerPlan) throws {
        let fileSystem = POSIXFileSystem()
        do throws(StorageError) {
            for directory in plan.directories { try fileSystem.makeDirectory(directory) }
            for path in plan.obsolete where try fileSystem.exists(path) {
                try fileSystem.remove(path)
            }
            if let path = plan.newSecret { try makeSecret(at: path, in: fileSystem) }
            for file in plan.files {
                let bytes = Array(file.text.utf8)
                let isExposed = file.isPrivate && (FileStatus(file.path)?.mode ?? 0) & 0o004 != 0
                if !isExposed, try AtomicFile.read(file.path, in: fileSystem) == bytes { continue }
                try AtomicFile.write(
                    bytes, to: file.path, in: fileSystem, isPrivate: file.isPrivate)
            }
        } catch {
            guard error.code == .permission else { throw error }
            let folder = plan.directories.first { (error.path + "/").hasPrefix($0 + "/") }
            // Only `access` can tell a read-only file system from a folder of another user.
            let isReadOnly =
                Files.denial(of: .write, LauncherError.nearest(to: error.path)) == .readOnly
            throw ContainerRights.unusable(
                error.path, isReadOnly ? .readOnly : .accessDenied, in: folder ?? error.path)
        }
    }

    /// Of several containers that start together, the first one to link its file wins.
    private static func makeSecret(at path: String, in fileSystem: POSIXFileSystem)
        throws(StorageError)
    {
        guard try !fileSystem.exists(path) else { return }
        let own = "\(path).\(UInt64.random(in: .min ... .max))"
        try AtomicFile.write(
            Array((SecretFile.random() + "\n").utf8), to: own, in: fileSystem, isPrivate: true)
        defer { try? fileSystem.remove(own) }
        do { try fileSystem.link(own, to: path) } catch {
            if try !fileSystem.exists(path) { throw error }
        }
        try fileSystem.syncDirectory(AtomicFile.parent(of: path))
    }

    /// Runs the server with the zoo.cfg at `path` in this process, and returns its exit code.
    package static func serve(_ plan: ContainerPlan, _ path: String, control: ServerControl? = nil)
        throws -> Int32
    {
        ContainerRoot.protect(plan)
        for (name, value) in plan.variables { ProcessEnvironment[name] = value }
        let code = ServerProgram.run(
            configurationPath: path, log: plan.logOptions, isEnvironmentExplained: true,
            control: control)
        // The server may fail because another user's server has left files that this user cannot
        // write.
        if code == 3 { try ContainerRights.check(plan.storage, files: [.read, .write]) }
        return code
    }

    /// Deletes old snapshots and logs as `zkCleanup.sh` does, and returns their paths.
    ///
    /// A running server is not disturbed.
    package static func purge(_ plan: ContainerPlan, keeping count: Int) throws -> [String] {
        guard let data = plan.storage.first, let logs = plan.storage.last else { return [] }
        return try Purge.run(
            DataDirectories(data: data, dataLog: logs), keeping: count, in: POSIXFileSystem())
    }

    /// Replaces this process with another program; returns only if that fails.
    package static func execute(_ words: [String]) -> SystemError {
        OwnProcess.flushOutput()
        // This program ignores SIGPIPE. The other program must not inherit that.
        Signal.brokenPipe.reset()
        // Threads of Dispatch block all signals. The other program would inherit that and never get
        // SIGTERM.
        Signal.unblockAll()
        return OwnProcess.replace(with: words)
    }

    private static var variables: [String: String] {
        var all: [String: String] = [:]
        for text in ProcessEnvironment.entries {
            guard let index = text.firstIndex(of: "=") else { continue }
            all[String(text[..<index])] = String(text[text.index(after: index)...])
        }
        return all
    }
}

extension ContainerPlan {
    package var logOptions: LogOptions { LogOptions(level: log.level, format: log.format) }

    /// The server's own folders: data, configuration and log.
    fileprivate var ownFolders: [String] {
        var folders: [String] = []
        for folder in directories + storage + ["/logs"] where !folders.contains(folder) {
            folders.append(folder)
        }
        return folders
    }
}
