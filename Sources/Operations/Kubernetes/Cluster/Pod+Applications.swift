// The certificates of applications, from the pods' own CA.

import Certificates
import Configuration
import ContainerImage
package import Formats
import Messages
import ServerHosts
import SystemCalls

extension Pod {
    var adviceForOtherAuthority: String {
        "the Secret \(authorityName) no longer has the CA of \(name). Restore the Secret, or delete all "
            + "pods at once and give each application a new certificate"
    }

    /// Returns the CAs in the Secret, which must be those of this pod's server.
    func authorities(_ api: KubernetesAPI) async throws -> PodAuthorities {
        guard let trusted = try LauncherFile.text(PodTLS.trustStore) else {
            throw LauncherError("\(set) has no CA. Give the chart the value tls.auto=true")
        }
        let stored = try await api.get(.secrets, authorityName)
        guard let found = try PodAuthorities(of: self, stored.secretText), found.share(trusted)
        else { throw LauncherError(adviceForOtherAuthority) }
        return found
    }

    /// Returns a Secret with a new key and certificate for an application, which mounts it at `folder`.
    package func secret(for application: String, lifetime: Int64, folder: String) async throws
        -> JSONValue
    {
        let found = try await authorities(KubernetesAPI())
        let own = try found.newest.issue(
            client: application, lifetime: lifetime, now: Int64(WallClock.seconds()))
        let files = try ClientBundle.files(own, trusted: found.trusted, folder: folder)
        return .fields([
            "apiVersion": .string("v1"), "kind": .string("Secret"),
            "metadata": .fields(["name": .string("\(set)-tls-\(application)")]),
            "data": .object(files.map { JSONValue.Field($0.name, JSONValue(secret: $0.bytes)) }),
        ])
    }

    /// The name of the CA that signs for applications.
    package func newestAuthority() async throws -> String? {
        try await authorities(KubernetesAPI()).newest.subject
    }

    static let markOfApplications = "/dev/shm/aviary-applications"

    /// Whether commands in this pod need the administrator's login to see the data.
    package var hasApplications: Bool { FileStatus(Pod.markOfApplications) != nil }

    /// Fills the Secrets that the chart has made for applications; returns the names of the changed ones.
    func renewSecrets(of all: [Application], revoked: Set<String>, _ api: KubernetesAPI)
        async throws -> [String]
    {
        let names = all.filter { $0.logins.isEmpty && $0.subjects == ["CN=\($0.name)"] }.map(\.name)
        guard !names.isEmpty, let orders = try PodCertificateOrders(inEnvironmentOf: self) else {
            return []
        }
        // Most applications read their files only when they start.
        let lifetime = 4 * min(orders.lifetime, PodCertificateOrders.usualLifetime)
        let trusted = try await authorities(api).trusted
        var renewed: [String] = []
        for name in names {
            let stored = try await api.get(.secrets, "\(set)-app-\(name)")
            if let own = stored.secretText("client.pem").flatMap({ ClientCertificate(pem: $0) }),
                own.end - Int64(WallClock.seconds()) > lifetime / 3, !revoked.contains(own.serial),
                stored.secretText("ca.pem") == trusted
            {
                continue
            }
            let new = try await secret(for: name, lifetime: lifetime, folder: "/run/zookeeper-tls")
            _ = try await api.update(.secrets, "\(set)-app-\(name)") { _ in
                new["data"]?.fields ?? []
            }
            renewed.append("\(set)-app-\(name)")
        }
        return renewed
    }
}
