import AviaryRecords
import Configuration
import ServerCore
import Storage

/// Reads the files that a server starts from: zoo.cfg, the dynamic file and `myid`.
struct ServerFiles {
    /// The absolute path of zoo.cfg.
    let path: String
    let text: [UInt8]
    var configuration: ServerConfiguration
    var membership: Membership
    /// A newer membership that was proposed before the server last ended.
    var proposedMembership: Membership?
    /// Whether the members come from a later configuration than zoo.cfg.
    private(set) var hasNewerMembers = false
    /// The members in zoo.cfg; nil if no later ones replace them.
    private(set) var formerMembership: Membership?
    /// Whether the server's own line names only a TLS port that cannot be opened.
    var isForTLSAlone = false
    var server = ServerID(0)
    /// The users that can log in with SASL, and their passwords; nil if there are none.
    var logins: [String: String]?
    /// The logins between servers; nil if they do not log in.
    var peerLogins: PeerLogins?
    /// The secrets that the server has stored.
    var secret = SecretState()
    var kerberos = KerberosSections()
    /// The keys and tickets of these sections, once the server starts.
    var openedKerberos: ServerKerberos? { didSet { peerLogins?.kerberos = openedKerberos } }
    /// The properties that a Java process would have, for values such as `${name}`.
    var properties: [String: String] = [:]
    /// The properties that the login file uses.
    var usedProperties: Set<String> = []
    var warnings: [ConfigurationProblem] = []
    /// The options with which zoo.cfg was read.
    var options = ServerEnvironment()
    /// The environment of the process, without the scripts beside zoo.cfg.
    var environment = ServerEnvironment()
    /// The checksum of the JAAS file; empty if there is none.
    var loginChecksum = ""
    /// The launcher's last copy of the JAAS file, and what this process saw in the file at that time.
    var loginCopy: (text: String, seen: String?)?
    /// The options of its sections in use, without the users of clients: no reload changes them.
    var fixedLogins: [[String]?] = []

    /// The port for connections without TLS; nil if there is none.
    ///
    /// It is 2181 if no line names any port.
    var plainPort: UInt16? {
        if let port = configuration.clientPort { return port }
        return configuration.secureClientPort == nil && !isForTLSAlone ? 2181 : nil
    }

    /// Reads all files, or returns all problems with them.
    static func read(
        _ path: String, in fileSystem: any FileSystem,
        environment: ServerEnvironment = ServerEnvironment()
    ) -> Result<ServerFiles, ConfigurationProblems> {
        let absolute = AbsolutePath.of(path)
        let content: [UInt8]?
        do throws(StorageError) {
            content = try AtomicFile.read(absolute, in: fileSystem)
        } catch {
            return .failure(ConfigurationProblems(path, String(describing: error)))
        }
        guard let content else {
            return .failure(
                ConfigurationProblems(
                    path,
                    "there is no such file; give the path of a zoo.cfg, or run "
                        + "'aviary generate SPEC --out DIR' to make one"))
        }
        let ofProcess = environment
        var environment = environment
        var problems = source(beside: absolute, into: &environment, in: fileSystem)
        // Options without effect are reported later, because the login file may use them.
        var options = environment
        options.isExplained = true
        options.isStart = true
        let parsed = ServerConfiguration.parse(
            FileText.decode(content), file: path, environment: options)
        var files = ServerFiles(
            path: absolute, text: content, configuration: parsed.configuration,
            membership: parsed.configuration.membership)
        files.properties = environment.properties(parsed.configuration)
        files.options = options
        files.environment = ofProcess
        problems += parsed.problems
        problems += files.readExporterRules(in: fileSystem)
        problems += files.findFormerFolders(in: fileSystem)
        problems += files.readMembers(in: fileSystem)
        problems += files.readLogins(in: fileSystem)
        problems += files.readPeerLogins(in: fileSystem)
        problems += files.readSecret(in: fileSystem)
        problems += environment.notes(using: files.usedProperties)
        let errors = problems.filter { $0.severity == .error }
        guard errors.isEmpty else { return .failure(ConfigurationProblems(all: problems)) }
        problems += files.readServer(in: fileSystem)
        if problems.contains(where: { $0.severity == .error }) {
            return .failure(ConfigurationProblems(all: problems))
        }
        files.warnings = problems
        return .success(files)
    }

    private mutating func readMembers(in fileSystem: any FileSystem) -> [ConfigurationProblem] {
        if let dynamic = configuration.dynamicConfigFile {
            let place = AbsolutePath.of(dynamic)
            do throws(ConfigurationProblem) {
                guard let content = try ServerFiles.content(of: place, in: fileSystem) else {
                    return [
                        ConfigurationProblem(
                            .error, "dynamicConfigFile \(dynamic) does not exist", file: path,
                            line: nil)
                    ]
                }
                membership = try PropertiesFile(content).explaining {
                    () throws(ConfigurationProblem) in
                    try DynamicFile.parse(content, file: dynamic)
                }
            } catch {
                return [error]
            }
            configuration.membership = membership
            guard !membership.members.isEmpty else {
                let message =
                    "this file lists no server. Restore it, for example from another server, or "
                    + "remove dynamicConfigFile from \(path)"
                return [ConfigurationProblem(.error, message, file: dynamic, line: nil)]
            }
            if !configuration.severalAddressesEnabled,
                let member = membership.members.first(where: { !$0.further.isEmpty })
            {
                let message = "server.\(member.id) \(Member.needsKey)"
                return [ConfigurationProblem(.error, message, file: dynamic, line: nil)]
            }
        }
        var problems = configuration.checkMembers(file: path)
        if configuration.reconfigEnabled, !configuration.isStandalone {
            problems += adoptNewerMembers(in: fileSystem)
        }
        return problems
    }

    /// Adopts members from earlier runs: those in the data directory, written there when the folder
    /// of zoo.cfg was not writable, and those that were proposed last.
    private mutating func adoptNewerMembers(
        in fileSystem: any FileSystem
    ) -> [ConfigurationProblem] {
        let kept = MembershipFiles.Places(path, configuration)
        var problems: [ConfigurationProblem] = []
        do throws(StorageError) {
            if let newest = try kept.newestInData(in: fileSystem),
                newest.members.version > membership.version
            {
                formerMembership = membership
                membership = newest.members
                configuration.membership = newest.members
                hasNewerMembers = true
                problems.append(newerMembers(newest.path))
            }
            proposedMembership = try kept.proposed(in: fileSystem)
            return problems
        } catch {
            return [
                ConfigurationProblem(
                    .warning, error.message, file: error.path, line: nil)
            ]
        }
    }

    /// Returns a warning about older members in zoo.cfg.
    ///
    /// An operator may have restored an old file by hand, but the later configuration counts.
    private func newerMembers(_ newer: String) -> ConfigurationProblem {
        let older = configuration.dynamicConfigFile ?? path
        return ConfigurationProblem(
            .warning,
            "\(newer) has newer members than \(older). The server uses the newer ones, because the "
                + "ensemble has agreed on them", file: path, line: nil)
    }
}

/// All problems with the files of a server.
struct ConfigurationProblems: Error {
    let all: [ConfigurationProblem]

    init(all: [ConfigurationProblem]) { self.all = all }

    init(_ file: String, _ message: String) {
        self.all = [ConfigurationProblem(.error, message, file: file, line: nil)]
    }
}
