import Configuration
import NIOSSL
import Storage

/// The content of the key stores and trust stores for one kind of port.
///
/// A certificate may be for servers only or for clients only, so each role can have its own stores.
struct TLSStores {
    /// What one side of a connection shows and trusts.
    struct Role {
        var own: TLSIdentity
        let ownFile: String
        /// Nil without a trust store.
        let trusted: [NIOSSLCertificate]?
        let trustedFile: String
    }

    var accepting: Role
    var dialing: Role

    /// Keeps valid certificates in place of new ones that are not; returns whether there was such a one.
    mutating func keepValid(of old: TLSStores, now: Int64) -> Bool {
        var hasKept = false
        for role in [\TLSStores.accepting.own, \.dialing.own] {
            guard let new = self[keyPath: role].chain.first, !new.isValid(at: now),
                old[keyPath: role].chain.first?.isValid(at: now) == true
            else { continue }
            let start = Int64(new.notValidBefore)
            self[keyPath: role] = old[keyPath: role]
            self[keyPath: role].replacedAfter = start > now ? start : nil
            hasKept = true
        }
        return hasKept
    }

    /// Reads each file once; `prefix` is the beginning of the keys in zoo.cfg.
    init(_ settings: TLSSettings, prefix: String, in fileSystem: any FileSystem) throws(TLSProblem)
    {
        let (keys, trust) = (settings.dialingKeys, settings.acceptingTrust)
        let own = try TLSFiles.identity(
            settings.keyStore, prefix + "keyStore.location", in: fileSystem)
        var trusted: [NIOSSLCertificate]?
        if trust.store.location != nil || settings.peerCertificate == .need {
            trusted = try TLSFiles.trust(trust.store, prefix + trust.key, in: fileSystem)
        }
        accepting = Role(
            own: own, ownFile: settings.keyStore.location ?? "", trusted: trusted,
            trustedFile: trust.store.location ?? "")
        if settings.trustStore.location == nil {
            trusted = nil
        } else if settings.trustStore != trust.store {
            trusted = try TLSFiles.trust(
                settings.trustStore, prefix + "trustStore.location", in: fileSystem)
        }
        dialing = Role(
            own: keys.store == settings.keyStore
                ? own : try TLSFiles.identity(keys.store, prefix + keys.key, in: fileSystem),
            ownFile: keys.store.location ?? "", trusted: trusted,
            trustedFile: settings.trustStore.location ?? "")
    }
}
