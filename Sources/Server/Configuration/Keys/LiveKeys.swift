/// The keys of zoo.cfg that a running server can change.
package enum LiveKeys {
    static let names = Set(ConfigurationKey.ofLimits.map(\.name))
        .subtracting(["nio.sessionlessCnxnTimeout"]).union([
            "maxClientCnxns", "maxCnxns", "globalOutstandingLimit", "multiRead.maxOps",
            "multiRead.maxResponseBytes", "minSessionTimeout", "maxSessionTimeout", "snapCount",
            "snapSizeLimitInKb", "autopurge.snapRetainCount", "autopurge.purgeInterval",
            "4lw.commands.whitelist", "audit.enable", "enforceQuota", "aviary.leaderTimeoutMs",
            "superUser", "DigestAuthenticationProvider.superDigest",
            "SASLAuthenticationProvider.superPassword", "X509AuthenticationProvider.superUser",
        ])

    /// Whether a running server can change this key.
    package static func contains(_ key: String) -> Bool {
        let name = key.hasPrefix("zookeeper.") ? String(key.dropFirst(10)) : key
        return names.contains(name) || name.hasPrefix("superUser.")
    }

    /// Returns a zoo.cfg with the live keys of `wanted` in place of its own.
    package static func text(_ present: String, withThoseOf wanted: String) -> String {
        func lines(_ text: String, areLive: Bool) -> String {
            let scalars = Array(text.unicodeScalars)
            return PropertiesLine.all(in: scalars)
                .filter { (!$0.isComment && contains($0.entry.key)) == areLive }
                .map { String(String.UnicodeScalarView(scalars[$0.place])) + "\n" }.joined()
        }
        return lines(present, areLive: false) + lines(wanted, areLive: true)
    }
}

extension ServerConfiguration {
    /// Takes the values of the live keys from a configuration whose other keys are the same.
    package mutating func adoptLiveKeys(of other: ServerConfiguration) {
        entries =
            entries.filter { !LiveKeys.contains($0.key) }
            + other.entries.filter { LiveKeys.contains($0.key) }
        (limits, access, quorumLimits) = (other.limits, other.access, other.quorumLimits)
        connectionsPerAddressMax = other.connectionsPerAddressMax
        connectionsMax = other.connectionsMax
        outstandingRequestsMax = other.outstandingRequestsMax
        (multiReadCountMax, multiReadSizeMax) = (other.multiReadCountMax, other.multiReadSizeMax)
        (sessionTimeoutMin, sessionTimeoutMax) = (other.sessionTimeoutMin, other.sessionTimeoutMax)
        snapshotTransactionCount = other.snapshotTransactionCount
        snapshotLogSizeMax = other.snapshotLogSizeMax
        (purgeRetainCount, purgeInterval) = (other.purgeRetainCount, other.purgeInterval)
        fourLetterWords = other.fourLetterWords
        (isAudited, enforcesQuotas) = (other.isAudited, other.enforcesQuotas)
    }
}
