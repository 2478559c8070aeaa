import Configuration
import ContainerImage
import Formats
import ServerDriver
import Storage
import SystemCalls

/// `zookeeper-env.sh` and `java.env` of one folder, which are shell scripts.
///
/// A shell sources them and then starts this program again, in the same process. So `ulimit`, `umask`
/// and exported variables work as with Apache's scripts. `ServerEnvironment` reads their plain
/// assignments where no shell can run.
struct EnvironmentFiles {
    /// The absolute path of the folder.
    private let folder: String

    init(in folder: String) { self.folder = AbsolutePath.of(folder) }

    init(beside configuration: String) {
        let path = AbsolutePath.of(configuration)
        folder = String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
    }

    private var files: [String] {
        ["zookeeper-env.sh", "java.env"].map { "\(folder)/\($0)" }
            .filter { FileStatus($0, followingLink: false) != nil }
    }

    private static var shell: String? {
        ["/bin/bash", "/usr/bin/bash", "/bin/sh"].first { Files.may(.execute, $0) }
    }

    /// The folder with the `bin` of this installation; nil if there is none.
    private var prefix: String? {
        [ProcessEnvironment["ZOOKEEPER_PREFIX"], Files.resolved(folder + "/..")].compactMap(\.self)
            .first { FileStatus($0 + "/bin/zkServer.sh") != nil }
    }

    private static func isOnlyRead(_ name: String, in script: String) -> Bool {
        (script.contains("$" + name) || script.contains("${\(name)}"))
            && !script.contains(name + "=")
    }

    /// Whether a shell gets all lines of the files.
    ///
    /// It would skip a file that it cannot open, the lines after a syntax error, and a line with a
    /// byte-order mark. It would take a folder that it does not know for the root. The server could then
    /// start without its logins.
    private func areSound(for shell: String, isDone: Bool) -> Bool {
        let unknown = isDone || prefix != nil ? [] : ["ZOOBINDIR", "ZOOKEEPER_PREFIX"]
        let missing = unknown.filter { ProcessEnvironment[$0] == nil }
        return files.allSatisfy { file in
            guard let bytes = try? AtomicFile.read(file, in: POSIXFileSystem()),
                !missing.contains(where: { Self.isOnlyRead($0, in: FileText.decode(bytes)) }),
                !bytes.contains(where: { $0 == 0 || $0 == UInt8(ascii: "\r") }),
                !bytes.starts(with: [0xef, 0xbb, 0xbf]),
                let pid = try? Processes.spawn(shell, ["-n", file], [])
            else { return false }
            return (try? Processes.collect(pid, waiting: true))?.ending.code == 0
        }
    }

    /// Lets a shell source the files; returns only if that has happened, or is impossible.
    ///
    /// - Parameter isForStart: whether a file that they cannot source ends the program.
    func source(isForStart: Bool) {
        let mark = ServerEnvironment.sourcedName
        guard !files.isEmpty else { return }
        let isDone = ProcessEnvironment[mark].flatMap { FileStatus($0) }?.isSameFile(
            as: FileStatus(folder))
        guard let shell = Self.shell, areSound(for: shell, isDone: isDone == true) else {
            if isDone == true { ProcessEnvironment[mark] = nil }
            return
        }
        // The server compares the name of the folder.
        ProcessEnvironment[mark] = folder
        guard isDone != true else { return }
        _ = Container.execute([shell, "-c", script(isForStart: isForStart), "aviary"])
        ProcessEnvironment[mark] = nil
    }

    /// The work of `zkEnv.sh`, followed by the start of this program.
    private func script(isForStart: Bool) -> String {
        func source(_ name: String) -> String {
            let file = "\(folder)/\(name)"
            return files.contains(file) ? ". \(ShellWord.quoted(file))" : ""
        }
        let places = prefix.map {
            "ZOOKEEPER_PREFIX=\(ShellWord.quoted($0)); ZOOBINDIR=$ZOOKEEPER_PREFIX/bin"
        }
        // Bash goes on after `source` has failed; other shells end.
        let guardOfSource = """
            [ -z "${BASH_VERSION:-}" ] || trap 'aviary_file=$_; case $BASH_COMMAND in \
            ". "*|"source "*) [ -r "$aviary_file" ] || exit;; esac' ERR
            """
        let exported = Set(ServerEnvironment.scriptVariables + ServerEnvironment.optionNames)
        let ended = "aviary: a script in $\(ServerEnvironment.sourcedName) has ended the start"
        return """
            ZOOCFGDIR=\(ShellWord.quoted(folder))
            \(places ?? "")
            trap 'echo "\(ended)" >&2; exit 65' EXIT
            \(isForStart ? guardOfSource : "")
            \(source("zookeeper-env.sh"))
            aviary_named=${ZOOCFG:-}
            case ${ZOOCFG:=zoo.cfg} in */*) ;; *) ZOOCFG=$ZOOCFGDIR/$ZOOCFG ;; esac
            aviary_whole=$ZOOCFG
            \(source("java.env"))
            [ "${ZOOCFG:-}" != "$aviary_whole" ] || ZOOCFG=$aviary_named
            [ -n "${ZOOCFG:-}" ] || unset ZOOCFG
            cd \(ShellWord.quoted(Files.workingDirectory)) 2>/dev/null
            export \(exported.sorted().joined(separator: " "))
            exec \(Self.ownWords.map(ShellWord.quoted).joined(separator: " "))
            """
    }

    /// The command line that starts this program again, in the role of its first word.
    private static var ownWords: [String] {
        let name = Program.arguments.first ?? ""
        let isLink = name.hasSuffix(".sh")
        return [isLink ? name : Program.path] + Program.arguments.dropFirst()
    }

    /// Sources the files if their plain assignments are not enough for a server.
    ///
    /// A reload sees only files that need no shell. The options of a takeover are what a shell has made
    /// of the files, and these may need Java.
    func sourceForServer() {
        guard let (environment, _) = try? read(), environment.needsShell,
            !environment.hasKeptOptions
        else { return }
        source(isForStart: true)
    }

    /// Sources the files for `zkCli.sh`, whose user may not be able to read them.
    func sourceForShell() {
        source(isForStart: false)
        guard let environment = readOrWarn() else { return }
        for name in ["CLIENT_JVMFLAGS", "JVMFLAGS"] { ProcessEnvironment[name] = environment[name] }
    }

    /// Like `read`, for a command that can work without the files; nil after a warning.
    func readOrWarn() -> ServerEnvironment? {
        do { return try read().environment } catch {
            Program.note("aviary: warning: the env files are not used: \(error)")
            return nil
        }
    }

    /// Returns the environment after the assignments in all files that no shell has sourced.
    func read() throws -> (environment: ServerEnvironment, problems: [ConfigurationProblem]) {
        var environment = ServerEnvironment(entries: ProcessEnvironment.entries)
        environment.facts = ServerProgram.facts
        var problems: [ConfigurationProblem] = []
        for file in ServerEnvironment.scripts(in: folder) where FileStatus(file)?.kind != .directory
        {
            guard let bytes = try AtomicFile.read(file, in: POSIXFileSystem()) else { continue }
            problems += environment.source(FileText.decode(bytes), file: file)
        }
        return (environment, problems)
    }
}
