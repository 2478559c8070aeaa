/// The Kerberos settings of a client that are not in its JAAS file.
package struct ClientKerberos: Equatable, Sendable {
    /// The path of krb5.conf (`java.security.krb5.conf`); nil for the default of the library.
    package private(set) var file: String?
    /// Whether DNS tells the host in a server's principal (`sasl.client.canonicalize.hostname`).
    package private(set) var canonicalizesHost = true
    private var service: String?
    private var principal: String?
    private var realm: String?

    /// Returns the principal of the servers, in which `_HOST` stands for the host of each.
    ///
    /// `service` counts if no setting names one.
    package func serverPrincipal(service: String) -> String {
        let name = principal ?? "\(self.service ?? service)/_HOST"
        guard let realm, !name.contains("@") else { return name }
        return "\(name)@\(realm)"
    }

    /// Applies a setting, and returns whether it is about Kerberos.
    mutating func take(_ key: String, _ value: String) -> Bool {
        switch key {
        case "java.security.krb5.conf": file = value
        case "sasl.client.canonicalize.hostname": canonicalizesHost = value.lowercased() == "true"
        case "sasl.client.username": service = value
        case "server.principal": principal = value
        case "server.realm": realm = value
        default: return false
        }
        return true
    }
}
