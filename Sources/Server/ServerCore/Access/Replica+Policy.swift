import AviaryJute
import AviaryRecords
package import Configuration
import Formats
import Tree

// Every server follows the `AccessPolicy` in its tree: it decides which clients are served.

extension Replica {
    var policy: AccessPolicy { preparation.policy }

    /// Takes the policy from the tree, and disconnects the clients that have lost their access.
    @inline(never)
    func readPolicy() {
        let old = policy
        // A damaged znode must not open what was closed.
        preparation.policy =
            tree.find(AccessPolicy.path).map { AccessPolicy(tree.data(of: $0)) ?? old }
            ?? AccessPolicy()
        guard policy != old else { return }
        for connection in clients.sorted where !closeIfRevoked(connection) {
            // Any other client may be in the middle of its login. Its next request decides.
            if connection.isAdmitted, !policy.admits(connection.credentials) {
                logStranger(connection)
                close(connection)
            }
            connection.name = name(of: connection)
        }
    }

    func closeIfRevoked(_ connection: Connection) -> Bool {
        guard let serial = connection.certificate?.serial, policy.revoked.contains(serial) else {
            return false
        }
        logClosing(connection, "revoked", "its certificate \(serial) is revoked")
        close(connection)
        return true
    }

    /// Whether a request is served; tools and backups may ask for the members without being an application.
    func policyAdmits(_ type: OpCode, _ reader: borrowing JuteReader, _ connection: Connection)
        -> Bool
    {
        connection.isAdmitted = policy.admits(connection.credentials)
        connection.name = name(of: connection)
        if connection.isAdmitted || type == .closeSession || type == .sync { return true }
        var ahead = copy reader
        if type == .getData, (try? ahead.readPath()) == Preparation.configurationPath {
            return true
        }
        logStranger(connection)
        return false
    }

    private func logStranger(_ connection: Connection) {
        let name = name(of: connection) ?? "a client without a login"
        logClosing(connection, "application", "\(name) is none of the ensemble's applications")
    }

    /// Returns the application of a client, or else its login or its certificate's name.
    func name(of connection: Connection) -> String? {
        let held = connection.credentials
        if let application = policy.application(of: held) { return application.name }
        if held.contains(where: { $0.scheme == "super" }) { return "the administrator" }
        return (held.first { $0.scheme == "sasl" } ?? held.first { $0.scheme == "x509" }).map {
            String($0.id.description.prefix(200))
        }
    }

    /// Returns the subject that counts for a caller over HTTP; nil if the client port would refuse it.
    package func subject(of certificate: ClientCertificate?) -> String? {
        guard let certificate, !policy.revoked.contains(certificate.serial),
            policy.admits(access.identities(ofSubject: certificate.subject))
        else { return nil }
        return certificate.subject
    }

    // MARK: What operators see

    /// The used part of each application's quota, by its name; the fuller of the two limits counts.
    var quotaShares: [String: Double] {
        var shares: [String: Double] = [:]
        for application in policy.applications.all {
            guard let quota = application.quota else { continue }
            shares[application.name] = application.paths
                .compactMap {
                    tree.find(QuotaPaths.usage(of: $0)).flatMap { tree.quotaText(at: $0) }
                }
                .flatMap { [($0.count, quota.znodes), ($0.bytes, quota.bytes)] }
                .compactMap { used, limit in
                    limit.map { Double(used) / Double(max(1, $0)) }
                }.max()
        }
        return shares
    }

    var policySamples: [MetricSample] {
        rootSamples
            + (policy.applications == .off
                ? [] : [MetricSample("applications", .gauge(Int64(policy.applications.all.count)))])
    }

    var applicationWarnings: [StandingWarning] {
        policy.pending.map {
            StandingWarning("older znodes of the application \($0) are not protected yet")
        }
            + quotaShares.filter { $0.value >= 0.9 }.keys.sorted().map {
                StandingWarning("the application \($0) has used 90 % of its quota or more")
            }
    }

    var clientCertificateWarnings: [StandingWarning] {
        let time = now.wallMilliseconds / 1000
        let ending = clients.unordered.lazy.compactMap(\.certificate).filter {
            $0.isEnding(now: time) && !ClientCertificate.isOwn($0.subject)
        }
        return Set(ending).sorted { ($0.end, $0.serial) < ($1.end, $1.serial) }.map {
            StandingWarning(
                "a client uses the certificate \(PlainText.short($0.subject)), which \($0.end < time ? "expired" : "expires") on "
                    + "\(CalendarDate.parts(milliseconds: $0.end * 1000).date): it cannot reconnect with it then"
            )
        }
    }

    /// On a server with TLS or logins: whether every client may delete below `/`, or change its ACL.
    private var rootSamples: [MetricSample] {
        guard !settings.access.providers.isDisjoint(with: [.x509, .sasl]), !database.isPartial
        else { return [] }
        let isOpen = access.allows([.delete, .admin], acl: tree.acl(of: .root), credentials: [])
        return [MetricSample("root_open", .gauge(isOpen ? 1 : 0))]
    }

    /// The answer to `connections?identities=true`: the policy, and who is connected from where.
    func identityFields(withUses: Bool) -> [JSONValue.Field] {
        var all: [(client: JSONValue, uses: UsedRights)] = []
        var places: [String: Int] = [:]
        for connection in clients.sorted where connection.state == .established {
            let client = JSONValue.fields([
                "address": .string(AddressCredential.text(of: connection.address)),
                "name": JSONValue(name(of: connection)),
                "certificate": connection.certificate?.json ?? .null,
                "identities": .list(
                    connection.credentials.filter { $0.scheme != "digest" }.map {
                        .list([.string($0.scheme.description), .string($0.id.description)])
                    }),
            ])
            let place = places[client.text] ?? all.count
            places[client.text] = place
            if place == all.count { all.append((client, UsedRights())) }
            guard withUses else { continue }
            for use in uses(of: connection) { all[place].uses.add(use) }
        }
        return [
            JSONValue.Field("knows_readers", .bool(true)),
            JSONValue.Field("policy", policy.json),
            JSONValue.Field(
                "clients", .list(all.map { $0.setting("uses", withUses ? $1.json : nil) })),
        ]
    }

    private func uses(of connection: Connection) -> [UsedRights.Use] {
        let watched = watches.watches(of: watcher(connection), pathsMax: 16).paths
        let owned = tree.newestEphemerals(of: connection.session, countMax: 16).znodes
        return connection.uses.all + watched.map { .init(.read, $0) }
            + owned.map { .init(.create, tree.path(of: $0)) }
    }
}
