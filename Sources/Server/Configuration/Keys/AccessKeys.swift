// The keys of zoo.cfg for authentication and permissions.

extension ConfigurationKey {
    /// Authentication and permissions, for clients and between servers.
    static let ofAccess: [ConfigurationKey] = [
        .word("skipACL", \.access.skipsACLs, "no", or: "yes")
            .means("Whether all permission checks are off."),
        .optionalText("DigestAuthenticationProvider.superDigest", \.access.superDigest, .live)
            .means("The digest identity with all permissions, as `super:HASH`."),
        .flag("DigestAuthenticationProvider.enabled", \.access.digestEnabled, .java)
            .means("Whether the scheme `digest` exists."),
        .custom("DigestAuthenticationProvider.digestAlg", \.access.digestAlgorithm, "text") {
            $0.readDigestAlgorithm($1.value.trimmed, $1)
        }
        .means("The hash of digests: MD5, SHA1, SHA256, SHA384 or SHA512.", default: "SHA1"),
        .custom("java.security.auth.login.config", \.access.loginFile, "text", .bare) {
            $0.configuration.access.loginFile = $0.filePath($1.value.trimmed)
        }
        .means("The JAAS file, for SASL logins."),
        .optionalText("sasl.serverconfig", \.access.loginSection)
            .means("The JAAS section for the logins of clients.", default: "the section Server"),
        .custom("superUser", \.access.superUsers, "text", .live) {
            $0.configuration.access.superUsers.append($1.value.trimmed)
        }
        .means("A SASL user with all permissions."),
        .optionalText("SASLAuthenticationProvider.superPassword", \.access.superPassword, .live)
            .means("The password of the SASL user `super`, in place of that in the JAAS file."),
        .list("ensembleAuthName", \.access.ensembleNames)
            .means("The names that a client may give for this ensemble.", default: "any name"),
        .list("enforce.auth.schemes", \.access.enforcedSchemes)
            .means("The schemes that count for `enforce.auth.enabled`."),
        .flag("enforce.auth.enabled", \.access.enforced, .java)
            .means("Whether each client needs a credential of one of `enforce.auth.schemes`."),
        .flag("sessionRequireClientSASLAuth", \.access.requiresLogin, .java)
            .means("Whether each client must log in with SASL."),
        .flag("allowSaslFailedClients", \.access.allowsFailedLogins, .java)
            .means("Whether a client stays connected after its login has failed."),
        .flag("aviary.admitSuperUser", \.access.admitsSuperUser)
            .means("Whether the administrator needs no login of the required schemes."),
        .optionalText(SecretFile.key, \.secretFile)
            .means(
                "The file with the secret by which servers know each other.",
                default: "`aviary.secret` beside zoo.cfg"),
        .flag("quorum.auth.enableSasl", \.quorumLogin.isEnabled)
            .means("Whether servers can log in to each other."),
        .flag("quorum.auth.learnerRequireSasl", \.quorumLogin.logsIn)
            .means("Whether this server logs in when it dials another."),
        .flag("quorum.auth.serverRequireSasl", \.quorumLogin.isDemanded)
            .means("Whether a server that dials this one must log in."),
        .text("quorum.auth.learner.saslLoginContext", \.quorumLogin.learnerSection)
            .means("The JAAS section with this server's own login."),
        .text("quorum.auth.server.saslLoginContext", \.quorumLogin.serverSection)
            .means("The JAAS section with the users that may dial this server."),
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
