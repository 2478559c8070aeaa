import ArgumentParser
import AviaryClient
import AviaryRecords
import GuardedCommands
import InteractiveShell
import Messages
import ServerProbes

/// The ensemble that a subcommand is a client of, and the user that it is there.
struct ClientOptions: ParsableArguments, SessionSource {
    @OptionGroup var connection: ConnectionOptions

    @Option(
        name: .long, help: "File with user:password, for znodes with an ACL.",
        completion: .file())
    var credential: String?

    var ensemble: EnsembleOptions { connection.ensemble }
    var server: String? { connection.server }
    var clientConfiguration: String? { connection.clientConfiguration }

    func target() throws -> EnsembleTarget {
        try EnsembleTarget(ofClient: ensemble.name, server: server, in: ensemble.place.home)
    }

    func addresses() throws -> ConnectString {
        let text = try target().connectString(withTLS: settings(warn: { _ in }).tls != nil)
        do { return try ConnectString(text) } catch { throw LauncherError(.misused, error.message) }
    }

    func settings() throws -> ZooKeeperClient.Options {
        var options = try settings(warn: Program.note)
        try target().security.complete(&options, addsPassword: credential != nil)
        // The user has chosen whose rights the command has.
        if credential != nil { options.password = nil }
        return options
    }

    private func settings(warn: (String) -> Void) throws -> ZooKeeperClient.Options {
        do throws(ZooKeeperError) {
            return try Shell.clientOptions(file: clientConfiguration, warn: warn)
        } catch {
            throw LauncherError(.misused, error.message)
        }
    }

    func authentication() throws -> [UInt8]? {
        try credential.map { Array(try ChangeOptions.authentication(in: $0).utf8) }
    }

    /// Returns the path that a user typed.
    static func path(_ word: String) throws -> Path {
        let path = Path(word)
        guard path.isValid else {
            // A shell that completes words puts a '/' at the end of folders.
            let shorter = String(word.reversed().drop { $0 == "/" }.reversed())
            let sample = Path(shorter).isValid ? shorter : "/app/config"
            throw ValidationError(
                "\(word.isEmpty ? "''" : word) is not the path of a znode; it looks like \(sample)")
        }
        return path
    }

    /// Returns the znode for a name: one below `folder`, or the one that the user typed as a path.
    static func path(_ name: String, in folder: String) throws -> Path {
        if name.hasPrefix("/") { return try ClientOptions.path(name) }
        let path = Path(folder + "/" + name)
        guard path.isValid else {
            throw ValidationError(
                "\(name.isEmpty ? "''" : name) cannot be a name; write one like backup, or the path of "
                    + "a znode like /app/lock")
        }
        return path
    }
}

extension GuardContext {
    /// This program, and its standard error.
    static let own = GuardContext(program: { Program.path }, note: { Program.note($0) })
}

extension ValidationError {
    /// The error for a missing command; `example` shows where it belongs.
    static func missingCommand(_ example: Message) -> ValidationError {
        ValidationError("write the command after --, as in: " + example.plainText)
    }
}
