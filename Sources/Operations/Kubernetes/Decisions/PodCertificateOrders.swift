import AviaryRecords
import Certificates
import Formats
import Messages

/// Decides which certificates a pod needs, and what the Secret of the CA lacks.
struct PodCertificateOrders {
    /// The usual life of a certificate, in seconds.
    static let usualLifetime: Int64 = 90 * 86_400

    var pod: Pod
    /// Further names and addresses at which clients reach the servers.
    var names: [String] = []
    var lifetime = usualLifetime

    /// The labels of `SERVICE.NAMESPACE.svc.DOMAIN`, for the headless service.
    private var domain: [String] {
        pod.host(of: pod.id).split(separator: ".").dropFirst().map(String.init)
    }

    /// Servers accept a caller that has the name of a member; so a joining pod and the backup need this.
    private var anyMember: String { (["*"] + domain).joined(separator: ".") }

    /// Returns the order of the pod's server, which also has the names that the members have for it.
    func server(_ authorities: PodAuthorities, among members: Membership?) -> ServerCertificateOrder
    {
        let former = (members?.members ?? []).filter(pod.hasOtherDomain).map {
            "*" + $0.quorum.host.description.drop { $0 != "." }
        }.map { String($0) }
        // DNS completes a name that ends after the service, the namespace or `svc`.
        let hosts = [pod.set, pod.service, "\(pod.name).\(pod.service)"].flatMap { first in
            [0, 1, 2, domain.count].map {
                ([first] + domain.dropFirst().prefix($0)).joined(separator: ".")
            }
        }
        return ServerCertificateOrder(
            name: pod.name, hosts: hosts + [anyMember, "localhost", "127.0.0.1"] + names + former,
            lifetime: lifetime, trusted: authorities.trusted)
    }

    /// Returns the keys to write into the Secret for these CAs, with what the backup mounts.
    func missing(in secret: JSONValue, _ authorities: PodAuthorities, now: Int64) throws -> [String:
        String?]
    {
        let authority = authorities.issuerOfServers
        var keys = authorities.keys
        let order = ServerCertificateOrder(
            name: "backup", hosts: [anyMember], lifetime: Self.usualLifetime,
            trusted: authorities.trusted)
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
                "\(PodAuthorities.currentKey) in the Secret \(authorityName) must be a private "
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
