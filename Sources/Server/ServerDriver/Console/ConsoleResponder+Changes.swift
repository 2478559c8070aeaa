import AviaryClient
import AviaryRecords
import Formats
import NIOCore
import ServerCore
import ServerProbes

// Changes of znodes through the page. A session of the client library performs them with the
// credentials of the caller, so that ACLs, quotas and the audit log apply as for every client.

extension ConsoleResponder {
    /// The most bytes of data: as many as the page shows.
    private static let dataMax = ZnodeView.dataMax

    /// Answers `/data/change`.
    func change(
        _ request: HTTPRequest, _ caller: Caller
    ) async throws(ConsoleRefusal) -> JSONValue {
        guard settings.console.allowsChanges else {
            throw ConsoleRefusal(
                403, "This console changes nothing. To allow it: aviary.console.changes=true.")
        }
        guard let body = request.json,
            let change = ZnodeChange(body, dataMax: ConsoleResponder.dataMax)
        else {
            throw ConsoleRefusal(
                400,
                "A change is JSON with kind (create, set or delete), path, data in base64 (at most "
                    + "64 KiB) and version.")
        }
        let path = Path(body["path"]?.string ?? "")
        guard path.isValid else { throw ConsoleRefusal(.badArguments, path) }
        let (refusal, acl) = try await ask { replica, _ in
            (
                replica.refusal(of: change, at: path, credentials: caller.identities),
                replica.acl(forChildOf: path.parent ?? .root)
            )
        }
        if let refusal { throw ConsoleRefusal(refusal, path) }
        try await perform(
            change, at: path, acl, as: try credential(request.headers.first(name: "Authorization")))
        return .fields(["path": .string(path.description)])
    }

    /// Returns `user:password` from the header; nil without a header.
    private func credential(_ header: String?) throws(ConsoleRefusal) -> String? {
        guard let header else { return nil }
        let parts = header.split(separator: " ", maxSplits: 1)
        guard parts.count == 2, parts[0] == "digest" else {
            throw ConsoleRefusal(400, "Changes need a user and password, or none.")
        }
        return String(parts[1])
    }

    private func perform(
        _ change: ZnodeChange, at path: Path, _ acl: [ACL], as credential: String?
    ) async throws(ConsoleRefusal) {
        let own = try await ask { replica, _ in
            replica.currentMembership.member(replica.serverID)
        }
        guard let place = clientPlace(own) else {
            throw ConsoleRefusal(
                503,
                "This server has no client port without TLS, and the page needs one to change "
                    + "znodes.")
        }
        let server = ServerAddress(host: place.host, port: place.port)
        let client: ZooKeeperClient
        do {
            client = try place.security.client(ConnectString(servers: [server]), timeout: 10_000)
        } catch { throw ConsoleRefusal(503, error.message) }
        var failure: ZooKeeperError?
        var isSignedIn = false
        do throws(ZooKeeperError) {
            if let credential { try await client.addAuth(scheme: "digest", credential) }
            isSignedIn = true
            switch change {
            case .create(let data): try await client.create(path, data: data, acl: acl)
            case .setData(let data, let version):
                try await client.setData(path, data: data, version: version)
            case .delete(let version): try await client.delete(path, version: version)
            }
        } catch { failure = error }
        await client.close()
        guard let failure else { return }
        guard !isSignedIn || !failure.mayHaveBeenPerformed else {
            throw ConsoleRefusal(
                504,
                "No answer came, and the change may have happened. Look at \(path) again before you "
                    + "repeat it.")
        }
        throw ConsoleRefusal(failure.code, path)
    }
}

extension ConsoleResponder {
    /// Returns the client port of this server; a change of the configuration can move it.
    private func clientPlace(_ own: Member?) -> ProbeAddress? {
        guard var place = settings.clientPlace, let client = own?.client else {
            return settings.clientPlace
        }
        place.port = Int(client.port)
        place.host = client.isWildcard ? "127.0.0.1" : client.host.description
        return place
    }
}

extension HTTPRequest {
    /// The body; nil if it is no JSON, or not sent as JSON.
    ///
    /// Other websites cannot send this type without the permission of this server.
    var json: JSONValue? {
        guard headers.first(name: "Content-Type")?.hasPrefix("application/json") == true else {
            return nil
        }
        return JSONValue(parsing: String(buffer: body))
    }
}

extension ZnodeChange {
    /// Reads a change; nil if it is incomplete.
    init?(_ value: JSONValue, dataMax: Int) {
        let version = value["version"].map { $0.integer.flatMap { Int32(exactly: $0) } } ?? -1
        guard let version else { return nil }
        let data = Base64.decode(value["data"]?.string ?? "")
        switch value["kind"]?.string {
        case "delete": self = .delete(version: version)
        case "create":
            guard let data, data.count <= dataMax else { return nil }
            self = .create(data: data)
        case "set":
            guard let data, data.count <= dataMax, value["data"] != nil else { return nil }
            self = .setData(data, version: version)
        default: return nil
        }
    }
}
