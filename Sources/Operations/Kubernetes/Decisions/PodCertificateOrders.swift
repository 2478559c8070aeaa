import AviaryRecords
import Certificates
import Formats
import Messages

/// Decides which certificates a pod needs, and what the Secret of the CA lacks.
struct PodCertificateOrders {
    /// The usual life of a certificate, in seconds.
    static let usualLifetime: Int64 = 90 * 86_400
    /// The key of the Secret with the CA's private key and certificate.
    static let authorityKey = "authority.pem"

    let pod: Pod
    /// Further names and addresses at which clients reach the servers.
    var names: [String] = []
    var lifetime = usualLifetime

    /// The labels of `SERVICE.NAMESPACE.svc.DOMAIN`, for the headless service.
    private var domain: [String] {
        pod.host(of: pod.id).split(separator: ".").dropFirst().map(String.init)
    }

    /// Servers accept a caller that has the name of a member; so a joining pod and the backup need this.
    private var anyMember: String { (["*"] + domain).joined(separator: ".") }

    func server(_ authority: CertificateAuthority) -> ServerCertificateOrder {
        // DNS completes a name that ends after the service, the namespace or `svc`.
        let hosts = [pod.set, pod.service, "\(pod.name).\(pod.service)"].flatMap { first in
            [0, 1, 2, domain.count].map {
                ([first] + domain.dropFirst().prefix($0)).joined(separator: ".")
            }
        }
        return ServerCertificateOrder(
            name: pod.name, hosts: hosts + [anyMember, "localhost", "127.0.0.1"] + names,
            lifetime: lifetime, trusted: authority.own.certificate)
    }

    /// Returns the keys to write into the Secret: a new CA if it has none, and what the backup mounts.
    func missing(in secret: JSONValue, now: Int64) throws -> [String: String] {
        let stored = secret.secretText(Self.authorityKey)
        let authority =
            try stored.map(pod.authority) ?? CertificateAuthority(ensemble: pod.set, now: now)
        var keys = [Self.authorityKey: authority.own.pem, "ca.pem": authority.own.certificate]
        let order = ServerCertificateOrder(
            name: "backup", hosts: [anyMember], lifetime: Self.usualLifetime,
            trusted: authority.own.certificate)
        let backup = secret.secretText("backup.pem").flatMap { CertificateFacts(pem: $0) }
        if backup.map({ order.isMet(by: $0, issuer: authority, now: now) }) != true {
            keys["backup.pem"] = try authority.issue(order, now: now).pem
        }
        return keys.filter { secret.secretText($0.key) != $0.value }
    }
}

extension Pod {
    /// The Secret with the CA.
    var authorityName: String { "\(set)-ca" }

    func authority(_ text: String) throws(LauncherError) -> CertificateAuthority {
        guard let own = KeyAndCertificate(pem: text) else {
            throw LauncherError(
                "\(PodCertificateOrders.authorityKey) in the Secret \(authorityName) must be a private "
                    + "key and then its certificate")
        }
        return CertificateAuthority(own)
    }
}

extension JSONValue {
    /// Creates a value for the `data` of a Secret.
    init(secret bytes: some Sequence<UInt8>) {
        self = .string(String(decoding: Base64.encode(Array(bytes)), as: UTF8.self))
    }

    /// Returns a value in the `data` of this Secret.
    func secretText(_ key: String) -> String? {
        self["data"]?[key]?.string.map { String(decoding: Base64.decode($0) ?? [], as: UTF8.self) }
    }
}
