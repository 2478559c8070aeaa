import Certificates
import Configuration
import Formats
import NIOCore
import NIOPosix
import ServerCore
package import Storage
import SystemCalls

/// Runs one server in the foreground, from its zoo.cfg to its end.
///
/// Every runtime starts this program.
package enum ServerProgram {
    /// Runs the server of a zoo.cfg until it is stopped.
    ///
    /// `isEnvironmentExplained`: whether the caller has already reported environment variables
    /// without effect. `guest`: the other end of a server in a program that has more to do. `examine`
    /// returns the findings of the launcher's doctor for the console, and nil if no launcher has started
    /// this server. `control` stops the server, in place of signals.
    ///
    /// - Returns: the exit code: 0 if stopped, 2 for a wrong configuration, 3 if its directories
    ///   cannot be used, others as in Apache ZooKeeper.
    package static func run(
        configurationPath: String, log: LogOptions = LogOptions.ofEnvironment(),
        isEnvironmentExplained: Bool = false, guest: GuestServer? = nil,
        control: ServerControl? = nil,
        examine: (@Sendable () -> [ConsoleFinding]?)? = nil
    ) -> Int32 {
        func complain(_ line: String, _ level: LogLevel, _ log: LogOptions) {
            if let guest { return guest.report(level, line) }
            ServerProgram.complain(line, level, log)
        }
        ServerProcess.prepare()
        if guest == nil {
            // Their handler needs the server, and a signal can come before it exists.
            SignalSources.take(ServerProcess.survivedSignals.map(\.number))
            ServerProcess.announce()
        }
        defer {
            LogOutput.standard.finish()
            log.copy?.finish()
        }
        let fileSystem = POSIXFileSystem()
        var files: ServerFiles
        var environment = ServerProcess.serverEnvironment()
        environment.isExplained = isEnvironmentExplained
        switch ServerFiles.read(configurationPath, in: fileSystem, environment: environment) {
        case .success(let read): files = read
        case .failure(let problems):
            for problem in problems.all { complain(String(describing: problem), .error, log) }
            return 2
        }
        for warning in files.warnings { complain(String(describing: warning), .warning, log) }
        // A guest opens no port, so its host needs only the keytab with which it dials.
        if guest != nil { files.kerberos = KerberosSections(own: files.kerberos.own) }
        do { files.openedKerberos = try files.openKerberos(in: fileSystem) } catch {
            complain(error.description, .error, log)
            return 2
        }
        let directories = DataDirectories(
            data: files.configuration.dataDirectory, dataLog: files.configuration.logDirectory)
        let lock: DirectoryLock
        let identity: ServerIdentity?
        do throws(StorageError) {
            lock = try directories.prepareAlone(
                in: fileSystem, isCreating: files.configuration.createsDirectories)
            identity = try ServerIdentity(files, directories, fileSystem)
        } catch {
            let isFull = error.code == .noSpace && guest == nil
            complain("error: \(error)" + (isFull ? FullDisk.advice : ""), .error, log)
            return 3
        }
        return withExtendedLifetime(lock) {
            do throws(TLSProblem) {
                return try RunningServer(
                    files, directories, fileSystem, identity, log, guest,
                    control: guest?.control ?? control, examine: examine
                ).run()
            } catch {
                complain("\(configurationPath): error: \(error)", .error, log)
                return 2
            }
        }
    }

    /// Returns why a server would not start from this zoo.cfg and the files that belong to it; nil
    /// if it would.
    package static func refusal(of configurationPath: String) -> String? {
        verdict(on: configurationPath).refusal
    }

    /// Returns the same, and also opens the key stores, as the user of this process.
    package static func refusalWithKeyStores(of configurationPath: String) -> String? {
        if let refusal = refusal(of: configurationPath) { return refusal }
        let fileSystem = POSIXFileSystem()
        let read = ServerFiles.read(
            configurationPath, in: fileSystem, environment: ServerProcess.serverEnvironment())
        guard let configuration = try? read.get().configuration else { return nil }
        do throws(TLSProblem) {
            _ = try RunningServer.clientTLS(configuration, in: fileSystem)
            _ = try RunningServer.peerSecurity(configuration, in: fileSystem)
            _ = try RunningServer.adminSecurity(configuration, in: fileSystem)
            return nil
        } catch {
            return "\(configurationPath): error: \(error)"
        }
    }

    /// Returns why a server would not start from this zoo.cfg, or else its settings without effect.
    ///
    /// `javaFlags` are the options in its environment; nil for those of this process. `variables` are
    /// its whole environment, in place of both.
    package static func verdict(
        on configurationPath: String, in fileSystem: any FileSystem = POSIXFileSystem(),
        javaFlags: String? = nil, variables: [String: String]? = nil
    ) -> (refusal: String?, notes: [String]) {
        let read = ServerFiles.read(
            configurationPath, in: fileSystem,
            environment: variables.map { ServerEnvironment(variables: $0) }
                ?? javaFlags.map { ServerEnvironment(javaFlags: $0) }
                ?? ServerProcess.serverEnvironment())
        switch read {
        case .success(let files):
            do { try files.checkKerberos(in: fileSystem) } catch { return (error.description, []) }
            return (
                nil, files.warnings.map(\.description) + files.configuration.administrationNotes
            )
        case .failure(let problems):
            let errors = problems.all.filter { $0.severity == .error }
            return (errors.map(\.description).joined(separator: "\n"), [])
        }
    }

    /// The properties that every Java process of this machine has, such as `host.name`.
    package static var facts: [String: String] { ServerProcess.serverEnvironment().facts }

    /// Reports why a start has failed, in the same place and format as a server.
    package static func complain(_ line: String, of name: String, _ log: LogOptions) {
        complain(line, .error, of: name, log)
    }

    /// Writes a line to standard error, because there is no server yet.
    ///
    /// With the option for JSON the line is JSON.
    private static func complain(
        _ line: String, _ level: LogLevel, of name: String = "start", _ log: LogOptions
    ) {
        let now = Clock.now().wallMilliseconds
        let serverLog = ServerLog(name: name, log)
        let json = serverLog.line(level, line, wallMilliseconds: now)
        let text = log.isJSON ? json : PlainText.lines(line) + "\n"
        try? Descriptor.write(Array(text.utf8), to: Descriptor.standardError)
        log.copy?.write(text) { serverLog.notice(ofLost: $0) }
    }
}
