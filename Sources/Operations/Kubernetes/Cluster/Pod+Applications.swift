// The certificates of applications, from the pods' own CA.

import Certificates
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
}
