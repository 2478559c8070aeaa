import ClientLogins
import Configuration
import NIOCore
import Storage

// The users that can log in with SASL, from the JAAS file in zoo.cfg.

extension ServerFiles {
    /// Reads the users of clients; `copy` stands for the content of the file.
    mutating func readLogins(in fileSystem: any FileSystem, copy: String? = nil)
        -> [ConfigurationProblem]
    {
        let access = configuration.access
        let section = access.loginSectionName
        func problem(
            _ message: String, _ severity: ConfigurationProblem.Severity = .error
        ) -> [ConfigurationProblem] {
            [ConfigurationProblem(severity, message, file: path, line: nil)]
        }
        guard let file = access.loginFile else {
            guard access.loginSection == nil else {
                return problem("sasl.serverconfig needs java.security.auth.login.config")
            }
            return []
        }
        do throws(ConfigurationProblem) {
            let seen = try ServerFiles.content(of: AbsolutePath.of(file), in: fileSystem)
            if let copy { loginCopy = (copy, seen) }
            // A container still sees a mounted file that was replaced, with users who were removed since.
            if loginCopy?.seen != seen { loginCopy = nil }
            guard let text = loginCopy?.text ?? seen else {
                return problem("java.security.auth.login.config: there is no file \(file)")
            }
            loginChecksum = ReloadFiles.checksum(of: text)
            let listed = try LoginFile(text, file: file, properties: properties)
            fixedLogins = fixedOptions(in: listed)
            usedProperties = listed.usedProperties
            logins = try listed.users(of: section, file: file)
            if let keys = try listed.kerberos(
                of: section, accepts: true, file: file, defaultKeytab: defaultKeytab(in: fileSystem)
            ) {
                kerberos.clients = (keys, try KerberosNames(access.kerberos, file: path))
                return []
            }
        } catch {
            return [error]
        }
        // A file without this section is allowed: it may be only for logins between servers.
        guard logins == nil, access.loginSection != nil else { return [] }
        return problem("there is no section \(section) in \(file): no client can log in", .warning)
    }

    private func fixedOptions(in file: LoginFile) -> [[String]?] {
        func options(_ section: String) -> [String]? {
            file.sections[section]?.flatMap(\.options).map { "\($0.key)=\($0.value)" }
        }
        let peers = configuration.quorumLogin
        return [options(configuration.access.loginSectionName)?.filter { !$0.hasPrefix("user_") }]
            + (peers.isEnabled ? [peers.serverSection, peers.learnerSection].map(options) : [])
    }

    private func defaultKeytab(in fileSystem: any FileSystem) -> String? {
        KerberosFile(configuration.access.kerberos.file, in: fileSystem).defaultKeytab
    }

    mutating func readSecret(in fileSystem: any FileSystem) -> [ConfigurationProblem] {
        let files = SecretFiles(self, in: fileSystem)
        do {
            _ = try files.wanted()
            secret = try files.state()
            return []
        } catch {
            return [error]
        }
    }

    /// Reads the logins between servers: the servers that may dial this one, and its own login.
    mutating func readPeerLogins(in fileSystem: any FileSystem) -> [ConfigurationProblem] {
        let wanted = configuration.quorumLogin
        func problem(_ message: String) -> [ConfigurationProblem] {
            [ConfigurationProblem(.error, message, file: path, line: nil)]
        }
        guard wanted.isEnabled, !configuration.isStandalone else { return [] }
        guard let file = configuration.access.loginFile else {
            return problem("quorum.auth.enableSasl needs java.security.auth.login.config")
        }
        do throws(ConfigurationProblem) {
            // The check for clients has already reported a missing file.
            guard let text = try ServerFiles.content(of: AbsolutePath.of(file), in: fileSystem)
            else { return [] }
            let logins = try LoginFile(text, file: file, properties: properties)
            kerberos.peers = try logins.kerberos(
                of: wanted.serverSection, accepts: true, file: file,
                defaultKeytab: defaultKeytab(in: fileSystem))
            kerberos.own = try logins.kerberos(
                of: wanted.learnerSection, accepts: false, file: file,
                defaultKeytab: defaultKeytab(in: fileSystem))
            if kerberos.own != nil, configuration.access.kerberos.canonicalizesHosts {
                return problem(
                    "kerberos.canonicalizeHostNames=true is not supported: write the hosts of the "
                        + "principals into the server lines, and remove this key")
            }
            let users = try logins.users(of: wanted.serverSection, file: file) ?? [:]
            guard logins.sections[wanted.serverSection] != nil else {
                return problem("there is no section \(wanted.serverSection) in \(file)")
            }
            if wanted.isDemanded, users.isEmpty, kerberos.peers == nil {
                return problem(
                    "the section \(wanted.serverSection) in \(file) has no user_NAME=\"PASSWORD\", "
                        + "but quorum.auth.serverRequireSasl needs one")
            }
            let own = try logins.credentials(of: wanted.learnerSection, file: file)
            if wanted.logsIn, own == nil, kerberos.own == nil {
                return problem(
                    "there is no section \(wanted.learnerSection) in \(file) with username and "
                        + "password")
            }
            peerLogins = PeerLogins(
                users: users, isDemanded: wanted.isDemanded, own: wanted.logsIn ? own : nil,
                patience: .milliseconds(Int64(configuration.connectTimeout)))
        } catch {
            return [error]
        }
        return []
    }
}
