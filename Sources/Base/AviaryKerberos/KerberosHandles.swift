import AviaryGSSAPI

// Owners of the library's handles.

/// The keys or the tickets of one principal.
final class Credential: Sendable {
    let handle: aviary_gss_handle
    /// The ticket cache in memory that only this credential uses.
    private let ownCache: String?

    /// Opens the keys with which a service checks tickets.
    init(accepting principal: String, keytab: String, replayCache: String?) throws(KerberosFailure)
    {
        try KerberosLibrary.load()
        let cache = replayCache.map { "file2:\($0)" } ?? "none:"
        var handle: aviary_gss_handle = 0
        try unsafe KerberosLibrary.take(
            aviary_gss_acquire(true, principal, "FILE:\(keytab)", cache, &handle))
        self.handle = handle
        ownCache = nil
    }

    /// Logs in at the KDC with a keytab, or opens a ticket cache.
    init(_ user: KerberosTickets.User) throws(KerberosFailure) {
        try KerberosLibrary.load()
        let keytab = user.keytab.map { "FILE:\($0)" }
        let own = keytab.map { _ in "MEMORY:aviary-\(UInt64.random(in: .min ... .max))" }
        let (principal, cache) = (user.principal ?? "", own ?? user.ticketCache ?? "")
        var handle: aviary_gss_handle = 0
        do {
            try unsafe KerberosLibrary.take(
                aviary_gss_acquire(false, principal, keytab ?? "", cache, &handle))
        } catch {
            if let own { unsafe aviary_gss_destroy_cache(own) }
            throw error
        }
        self.handle = handle
        ownCache = own
    }

    deinit {
        KerberosQueue.cleanup.run { [handle, ownCache] in
            aviary_gss_release(handle)
            if let ownCache { unsafe aviary_gss_destroy_cache(ownCache) }
        }
    }
}

/// The library's state of one login.
final class SecurityContext {
    /// The bit for "no security layer" in the offer and the choice that end a login.
    static let noLayer: UInt8 = 1

    private var handle: aviary_gss_handle = 0

    func initiate(
        _ credential: Credential, service: String, _ token: [UInt8]
    ) throws(KerberosFailure) -> KerberosLibrary.Output {
        defer { withExtendedLifetime((self, credential)) {} }
        return try unsafe KerberosLibrary.take(
            aviary_gss_initiate(credential.handle, &handle, service, token, token.count))
    }

    func accept(
        _ credential: Credential, _ token: [UInt8]
    ) throws(KerberosFailure) -> KerberosLibrary.Output {
        defer { withExtendedLifetime((self, credential)) {} }
        return try unsafe KerberosLibrary.take(
            aviary_gss_accept(credential.handle, &handle, token, token.count))
    }

    /// Returns the principal of the side that logs in.
    func initiator() throws(KerberosFailure) -> String {
        let bytes = try unsafe KerberosLibrary.take(aviary_gss_initiator(handle)).bytes
        guard let name = String(validating: bytes, as: UTF8.self) else {
            throw KerberosFailure("the principal is not UTF-8")
        }
        return name
    }

    func wrap(_ message: [UInt8]) throws(KerberosFailure) -> [UInt8] {
        try unsafe KerberosLibrary.take(aviary_gss_wrap(handle, message, message.count)).bytes
    }

    /// Checks the signature of an offer or a choice, and that it allows "no security layer".
    ///
    /// Three bytes for a size follow the layers, and in a choice a name. Nothing proves that name, so
    /// nothing uses it.
    func checkLayers(_ token: [UInt8]) throws(KerberosFailure) {
        let message = try unsafe KerberosLibrary.take(aviary_gss_unwrap(handle, token, token.count))
        guard message.bytes.count >= 4, message.bytes[0] & SecurityContext.noLayer != 0 else {
            throw KerberosFailure("the other side does not accept the SASL QOP auth")
        }
    }

    deinit { KerberosQueue.cleanup.run { [handle] in aviary_gss_delete(handle) } }
}
