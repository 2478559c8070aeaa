package import AviaryClient
import AviaryJute
import AviaryRecords
import Certificates
import ClientLogins
package import Configuration
package import NIOSSL
import PasswordSealing
package import Storage
import Synchronization
import SystemCalls

/// The TLS and the login with which one of Aviary's own commands connects to a server.
package struct ClientSecurity: Sendable {
    /// The environment variable with the properties file for servers that Aviary has not started.
    package static let variable = "AVIARY_CLIENT_CONFIGURATION"
    /// No TLS and no login.
    package static let plain = ClientSecurity()

    /// Returns the settings for the next connection; nil if it has no TLS.
    ///
    /// Certificates change while a command runs, and an ensemble can get TLS meanwhile.
    let tls: (@Sendable () throws -> TLSConfiguration?)?
    /// The login with SASL.
    package var login: ZooKeeperClient.Login?
    /// A `user:password` of the scheme `digest` for each session.
    package var password: String?
    /// Whether one of the ensemble's own servers listens at an address; nil if nothing can tell.
    package var isOwn: (@Sendable (ServerAddress) -> Bool)?
    /// Returns the host names of servers that are dialed by IP address, for their certificates.
    package var serverNames: @Sendable () -> [String: String] = { [:] }

    package init(tls: (@Sendable () throws -> TLSConfiguration?)? = nil) { self.tls = tls }

    /// Creates the settings of a client beside a server; if it needs TLS, it uses the server's files.
    ///
    /// A certificate seldom names the loopback address, so this client checks only the issuer.
    package init(beside server: ServerConfiguration, in fileSystem: any FileSystem) {
        let hasOnlyTLSPort = server.clientPort == nil && server.secureClientPort != nil
        guard server.plainClients == .refuse || hasOnlyTLSPort else { self = .plain; return }
        var settings = server.tls
        settings.verifiesHost = false
        self.init { [settings] in
            try ClientTLS.configuration(settings, prefix: "ssl.", in: fileSystem)
        }
    }

    /// Reads a properties file as Java clients have it, and the files that it names.
    package init(file: String, in fileSystem: any FileSystem) throws {
        guard let bytes = try NamedFile.read(file, in: fileSystem) else {
            throw StorageError(.notFound, "does not exist", path: file)
        }
        let client = try ClientConfiguration(FileText.decode(bytes), file: file)
        self.init {
            guard client.usesTLS else { return nil }
            return try ClientTLS.configuration(client.tls, prefix: "zookeeper.ssl.", in: fileSystem)
        }
        _ = try configuration()
        login = try ClientLogin.read(client, in: fileSystem)
    }

    /// The file that the environment names; nil if it names none.
    package static var fileOfEnvironment: String? {
        ProcessEnvironment[variable].flatMap { $0.isEmpty ? nil : $0 }
    }

    /// The settings for servers that Aviary has not started.
    ///
    /// They are those in that file, unless a command in a server's container sets others.
    package static var ofEnvironment: ClientSecurity {
        get { chosen.withLock { $0 } ?? ofFile }
        set { chosen.withLock { $0 = newValue } }
    }

    private static let chosen = Mutex<ClientSecurity?>(nil)

    /// The settings in that file; if they are wrong, every connection fails.
    private static let ofFile: ClientSecurity = {
        guard let file = fileOfEnvironment else { return .plain }
        do { return try ClientSecurity(file: file, in: POSIXFileSystem()) } catch {
            return ClientSecurity { throw error }
        }
    }()

    /// Returns the TLS settings at this time; nil without TLS.
    package func configuration() throws -> TLSConfiguration? { try tls?() }

    /// Adds these settings to the options of a client, where those have none.
    ///
    /// `addsPassword` says that the caller will give the session a password with `addAuth`.
    package func complete(_ options: inout ZooKeeperClient.Options, addsPassword: Bool = false) {
        options.login = options.login ?? login
        if options.login == nil, options.tls == nil { options.password = password }
        if addsPassword || options.password != nil {
            // With TLS of the user's choice, the certificate proves the server, at another port.
            options.passwordGuard = PasswordGuard(
                isTrusted: options.tls == nil ? isOwn : nil,
                question: AuthPacket(scheme: "ip", auth: PasswordKey.question)
            ) {
                AuthPacket(
                    scheme: ByteString(PasswordKey.scheme),
                    auth: PasswordKey.seal($0, for: $1) ?? [])
            }
        }
        guard options.tls == nil, let tls else { return }
        options.tls = ZooKeeperClient.TLS(source: { [serverNames] in
            try tls().map { ZooKeeperClient.TLS($0, serverNames: serverNames()) }
        })
    }

    /// Creates a client that starts to connect at once; the `timeout` is in milliseconds.
    package func client(
        _ addresses: ConnectString, timeout: Int32 = 6000, addsPassword: Bool = false
    ) throws(ZooKeeperError) -> ZooKeeperClient {
        var options = ZooKeeperClient.Options()
        options.sessionTimeout = .milliseconds(timeout)
        complete(&options, addsPassword: addsPassword)
        return try ZooKeeperClient(addresses, options: options)
    }
}
