// The container as this process finds it, and the steps that carry out a plan.

import ArgumentParser
import Configuration
import ContainerImage
import InteractiveShell
import Messages
import ServerDriver
import ServerProbes
import Storage

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// This process as the entry point of a container.
enum Container {
    /// Names of ZooKeeper's scripts.
    ///
    /// A program that is started under one of these names acts as that script.
    static let scripts: Set<String> = [
        "zkServer.sh", "zkCli.sh", "zkCleanup.sh", "docker-entrypoint.sh",
    ]

    /// Returns the variables, host name and files of the container, with the arguments of this
    /// start.
    static func situation(_ arguments: [String]) -> ContainerSituation {
        let fileSystem = POSIXFileSystem()
        let variables = variables()
        var situation = ContainerSituation(
            variables: variables, arguments: arguments, hostName: hostName(),
            read: { path in
                if path.hasPrefix("/proc/") { return KernelFile.text(path) }
                let bytes = (try? AtomicFile.read(path, in: fileSystem)) ?? nil
                return bytes.map { FileText.decode($0) }
            },
            list: { try? fileSystem.list($0) })
        situation.isContainer = isContainer
        return situation
    }

    private static var verbs: Set<String> {
        Set(AviaryCommand.configuration.subcommands.compactMap { $0.configuration.commandName })
    }

    /// Returns the plan for a situation; all problems become one complaint.
    static func plan(_ situation: ContainerSituation) throws -> ContainerPlan {
        do throws(ContainerProblems) {
            return try ContainerPlanner.plan(situation, verbs: verbs)
        } catch {
            throw LauncherError(.wrong, error.messages.joined(separator: "\naviary: "))
        }
    }

    /// The client address of the container's own server.
    static var client: (host: String, port: Int) {
        (try? plan(situation([])))?.client ?? ("localhost", 2181)
    }

    /// Returns the health of the server in this container; nil if there is none.
    static func health(
        _ question: HealthCommand.Question, milliseconds: Int
    ) -> ServerHealth? {
        let found = situation([])
        guard let plan = try? ContainerPlanner.running(in: found, verbs: verbs)
        else { return nil }
        switch question {
        case .live: return plan.health.alive(milliseconds: milliseconds)
        case .ready: return plan.health.ready(milliseconds: milliseconds)
        }
    }

    /// The prepared plan of a container's first process that runs as root; nil for any other
    /// process.
    ///
    /// This must happen before any task is awaited. The first thread ends then, and an ended thread
    /// keeps its rights: the system would still list this process as one of root, and protect it as
    /// such.
    static let preparedAsRoot: Result<ContainerPlan, any Error>? = {
        guard let words, isFirst(), ContainerRights.successor() != nil else {
            return nil
        }
        return Result { try prepare(words) }
    }()

    /// The arguments after `aviary entrypoint`, however it was called; nil for another verb.
    private static var words: [String]? {
        let words = Array(Program.arguments.dropFirst())
        let name = Program.arguments.first?.split(separator: "/").last.map(String.init) ?? ""
        if scripts.contains(name) { return [name] + words }
        return words.first == "entrypoint" ? Array(words.dropFirst()) : nil
    }

    /// Whether this is a container's first process, or the child of a small init process.
    ///
    /// Users start all other processes themselves, so those keep their rights.
    private static func isFirst() -> Bool {
        isContainer && (getpid() == 1 || getppid() <= 1)
    }

    /// Plans a start, and creates its directories and files.
    ///
    /// A process that was started as root reads everything as root and gives the folders to the
    /// image's user. It has dropped the rights of root when this method returns.
    static func prepare(_ arguments: [String]) throws -> ContainerPlan {
        var found = situation(arguments)
        found.countHosts = { name in
            // A host can have an address of each family, and those differ in length.
            let families = Dictionary(grouping: FourLetterClient.resolve(name, 1), by: \.count)
            return families.values.map { Set($0).count }.max() ?? 0
        }
        let plan = try plan(found)
        guard let path = plan.startedConfiguration else { return plan }
        try checkPlace(found.variables)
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
            let other = try self.plan(situation)
            try write(other)
            return other
        }
    }

    private static var isContainer: Bool { ContainerKind.current != nil }

    /// Refuses a start outside a container: it would create directories at the root of the user's
    /// machine.
    private static func checkPlace(_ variables: [String: String]) throws {
        guard !isContainer, variables["ZOO_DATA_DIR"] == nil else { return }
        throw LauncherError(
            .misused,
            "this is not a container, and 'aviary entrypoint' would create /data, /datalog and "
                + "/conf here. 'aviary up' starts an ensemble on this machine. To store the data "
                + "elsewhere, set ZOO_DATA_DIR")
    }

    /// Creates the directories and files of a plan.
    static func write(_ plan: ContainerPlan) throws {
        let fileSystem = POSIXFileSystem()
        do throws(StorageError) {
            for directory in plan.directories { try fileSystem.makeDirectory(directory) }
            for path in plan.obsolete where try fileSystem.exists(path) {
                try fileSystem.remove(path)
            }
            for file in plan.files {
                if try AtomicFile.read(file.path, in: fileSystem) == Array(file.text.utf8) {
                    continue
                }
                try AtomicFile.write(Array(file.text.utf8), to: file.path, in: fileSystem)
            }
        } catch {
            guard error.code == .permission else { throw error }
            let folder = plan.directories.first { (error.path + "/").hasPrefix($0 + "/") }
            // Only `access` can tell a read-only file system from a folder of another user.
            let place = LauncherError.nearest(to: error.path)
            let isReadOnly = unsafe access(place, W_OK) != 0 && errno == EROFS
            throw ContainerRights.complaint(
                error.path, isReadOnly ? EROFS : EACCES, in: folder ?? error.path)
        }
    }

    /// Replaces this process with another program; throws if that fails.
    static func execute(_ words: [String]) throws -> Never {
        fflush(nil)
        // This program ignores SIGPIPE. The other program must not inherit that.
        signal(SIGPIPE, SIG_DFL)
        // Threads of Dispatch block all signals. The other program would inherit that and never get
        // SIGTERM.
        var none = sigset_t()
        unsafe sigemptyset(&none)
        unsafe sigprocmask(SIG_SETMASK, &none, nil)
        var list = unsafe words.map { unsafe strdup($0) } + [nil]
        unsafe execvp(words[0], &list)
        let code = errno
        Program.note("aviary: \(words[0]): \(unsafe String(cString: strerror(code)))")
        // Exit codes as in shells: 127 if the program is missing, 126 if it cannot be started.
        throw ExitCode(code == ENOENT ? 127 : 126)
    }

    private static func variables() -> [String: String] {
        var all: [String: String] = [:]
        var next = unsafe environ
        while let variable = unsafe next.pointee {
            let text = unsafe String(cString: variable)
            if let place = text.firstIndex(of: "=") {
                all[String(text[..<place])] = String(text[text.index(after: place)...])
            }
            unsafe next = next.advanced(by: 1)
        }
        return all
    }

    private static func hostName() -> String {
        var buffer = [CChar](repeating: 0, count: 256)
        guard unsafe gethostname(&buffer, buffer.count - 1) == 0 else { return "" }
        return String(
            decoding: buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }
}

extension ContainerPlan {
    /// The server's own folders: data, configuration and log.
    fileprivate var ownFolders: [String] {
        var folders: [String] = []
        for folder in directories + storage + ["/logs"] where !folders.contains(folder) {
            folders.append(folder)
        }
        return folders
    }
}
