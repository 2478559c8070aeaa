// The keys of zoo.cfg for authentication and permissions.

extension ConfigurationKey {
    /// Authentication and permissions, for clients and between servers.
    static let ofAccess: [ConfigurationKey] = [
        ConfigurationKey("skipACL") {
            $0.configuration.access.skipsACLs = $1.value.trimmed == "yes"
        },
        .text("DigestAuthenticationProvider.superDigest", \.access.superDigest),
        .lenientFlag("DigestAuthenticationProvider.enabled", \.access.digestEnabled),
        ConfigurationKey("DigestAuthenticationProvider.digestAlg") {
            $0.readDigestAlgorithm($1.value.trimmed, $1)
        },
        ConfigurationKey("java.security.auth.login.config", .bareProperty) {
            $0.configuration.access.loginFile = $0.filePath($1.value.trimmed)
        },
        .text("sasl.serverconfig", \.access.loginSection),
        ConfigurationKey("superUser") {
            $0.configuration.access.superUsers.append($1.value.trimmed)
        },
        .text("SASLAuthenticationProvider.superPassword", \.access.superPassword),
        ConfigurationKey("ensembleAuthName") {
            $0.configuration.access.ensembleNames = $1.value.trimmed.items
        },
        ConfigurationKey("enforce.auth.schemes") {
            $0.configuration.access.enforcedSchemes = $1.value.trimmed.items
        },
        .lenientFlag("enforce.auth.enabled", \.access.enforced),
        .lenientFlag("sessionRequireClientSASLAuth", \.access.requiresLogin),
        .lenientFlag("allowSaslFailedClients", \.access.allowsFailedLogins),
        .flag("aviary.admitSuperUser", \.access.admitsSuperUser),
        .flag("quorum.auth.enableSasl", \.quorumLogin.isEnabled),
        .flag("quorum.auth.learnerRequireSasl", \.quorumLogin.logsIn),
        .flag("quorum.auth.serverRequireSasl", \.quorumLogin.isDemanded),
        .text("quorum.auth.learner.saslLoginContext", \.quorumLogin.learnerSection),
        .text("quorum.auth.server.saslLoginContext", \.quorumLogin.serverSection),
    ]
}

extension ServerConfigurationParser {
    /// Reads a key with a number or name at its end, such as `authProvider.1`.
    ///
    /// Returns whether it was one.
    mutating func readAccessFamily(_ key: String, _ entry: PropertiesFile.Entry) -> Bool {
        let value = entry.value.trimmed
        if key.hasPrefix("superUser.") {
            configuration.access.superUsers.append(value)
        } else if key.hasPrefix("authProvider.") {
            readProvider(value, entry)
        } else {
            return false
        }
        return true
    }

    /// Returns the path of a file.
    ///
    /// Java also accepts a URL here, and an additional `=` before it.
    fileprivate func filePath(_ value: String) -> String {
        let place = value.hasPrefix("=") ? String(value.dropFirst()) : value
        guard place.hasPrefix("file:/") else { return place }
        return "/" + place.dropFirst("file:".count).drop { $0 == "/" }
    }

    fileprivate mutating func readDigestAlgorithm(_ value: String, _ entry: PropertiesFile.Entry) {
        guard let algorithm = DigestAlgorithm(name: value) else {
            let known = DigestAlgorithm.allCases.map(\.rawValue).joined(separator: ", ")
            return error("\(entry.key)=\(value): it must be one of \(known)", entry)
        }
        configuration.access.digestAlgorithm = algorithm
    }

    private mutating func readProvider(_ value: String, _ entry: PropertiesFile.Entry) {
        guard let provider = AuthenticationProvider(className: value) else {
            let known = AuthenticationProvider.allCases.map(\.rawValue).joined(separator: ", ")
            return error(
                "\(entry.key)=\(value): a custom class cannot be loaded; write "
                    + "org.apache.zookeeper.server.auth. and one of \(known)", entry)
        }
        configuration.access.providers.insert(provider)
    }

    /// Checks the settings together, after all keys have been read.
    mutating func checkAccess() {
        guard let problem = configuration.access.check() else { return }
        error(
            problem,
            properties["enforce.auth.schemes"] ?? properties["sessionRequireClientSASLAuth"]
                ?? properties["enforce.auth.enabled"])
    }
}
