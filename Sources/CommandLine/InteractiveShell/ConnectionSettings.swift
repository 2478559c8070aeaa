import AviaryClient
import Certificates
import ClientLogins
import Configuration
import Storage
import SystemCalls

/// TLS and the login of the shell's sessions, from `-client-configuration` and the environment.
struct ConnectionSettings {
    /// The TLS settings; nil for connections without TLS.
    private(set) var tls: ZooKeeperClient.TLS?
    /// The user as whom the shell logs in; nil for no login.
    private(set) var login: ZooKeeperClient.Login?
    /// Problems that do not prevent the connection.
    private(set) var warnings: [String]

    /// The Java options of the environment, in the order of `zkCli.sh`.
    static var javaFlags: String {
        ["CLIENT_JVMFLAGS", "JVMFLAGS"].compactMap { ProcessEnvironment[$0] }.joined(separator: " ")
    }

    /// Reads the settings for a shell with these options.
    init(_ options: ShellOptions) throws(CommandFailure) {
        try self.init(
            file: options.clientConfiguration, javaFlags: Self.javaFlags, in: POSIXFileSystem())
    }

    /// Reads the settings and all files that they name.
    ///
    /// `path` is the properties file, if the user names one.
    init(
        file path: String?, javaFlags: String, in fileSystem: any FileSystem
    ) throws(CommandFailure) {
        let client: ClientConfiguration
        do throws(ConfigurationProblem) {
            let text = try path.map { path throws(ConfigurationProblem) in
                try Self.content(of: path, in: fileSystem)
            }
            client = try ClientConfiguration(text, file: path ?? "", javaFlags: javaFlags)
        } catch {
            throw CommandFailure("\(error)", exitCode: 64)
        }
        warnings = client.warnings.map(\.description)
        if client.usesTLS {
            do throws(TLSProblem) {
                let configuration = try ClientTLS.configuration(
                    client.tls, prefix: "zookeeper.ssl.", in: fileSystem)
                tls = ZooKeeperClient.TLS(configuration, trust: ClientTLS.trust(configuration))
            } catch {
                throw CommandFailure("\(error)", exitCode: 64)
            }
        }
        do throws(ConfigurationProblem) {
            login = try ClientLogin.read(client, in: fileSystem)
            if path != nil, client.logsIn, login == nil, let file = client.loginFile {
                warnings.append(
                    "\(file) has no section \(client.loginSection) with username and password. "
                        + "The shell does not log in.")
            }
        } catch {
            // The same options can be meant for a server, whose login file others cannot read.
            guard path == nil else { throw CommandFailure("\(error)", exitCode: 64) }
            warnings.append("\(error). The shell does not log in.")
        }
    }

    private static func content(
        of path: String, in fileSystem: any FileSystem
    ) throws(ConfigurationProblem) -> String {
        do throws(StorageError) {
            guard let bytes = try NamedFile.read(path, in: fileSystem) else {
                throw StorageError(.notFound, "there is no such file", path: path)
            }
            return FileText.decode(bytes)
        } catch {
            throw ConfigurationProblem(.error, error.message, file: path, line: nil)
        }
    }
}
