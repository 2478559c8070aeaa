import AviaryGSSAPI

/// The service for which a login needs a ticket.
package struct KerberosService: Hashable, Sendable {
    private let pattern: String
    /// The host that replaces `_HOST`; nil if all hosts have the same principal.
    private let host: String?
    private let canonicalizesHost: Bool

    /// Creates the service at a host.
    ///
    /// `pattern` is a principal, with or without a realm. `/_HOST` in it stands for the host.
    package init(
        _ pattern: String, host: String, canonicalizesHost: Bool = false
    ) {
        self.pattern = pattern
        self.host = pattern.contains("/_HOST") ? host : nil
        self.canonicalizesHost = canonicalizesHost
    }

    /// Returns the principal with its realm, which can wait for DNS.
    func principal() throws(KerberosFailure) -> String {
        var name = pattern
        if var host {
            if canonicalizesHost {
                host = try unsafe KerberosLibrary.take(aviary_gss_canonical_host(host)).text
            }
            if host.hasSuffix(".") { host.removeLast() }
            name = pattern.replacing("/_HOST", with: "/" + host.lowercased())
        }
        guard !name.contains("@") else { return name }
        let realm = try KerberosLibrary.realm(of: String(name.drop { $0 != "/" }.dropFirst()))
        return realm.map { "\(name)@\($0)" } ?? name
    }
}
