import AviaryRecords
import Configuration
import Formats
import Messages
import ServerDriver
import Storage
import Synchronization
import SystemCalls

/// The API server, as the service account of a pod reaches it in its own namespace.
struct KubernetesAPI: Sendable {
    /// A kind of object, by the beginning and the end of its path.
    struct Kind {
        static let statefulSets = Kind(group: "/apis/apps/v1", name: "statefulsets")
        static let endpointSlices = Kind(group: "/apis/discovery.k8s.io/v1", name: "endpointslices")
        static let configMaps = Kind(group: "/api/v1", name: "configmaps")
        static let secrets = Kind(group: "/api/v1", name: "secrets")
        static let pods = Kind(group: "/api/v1", name: "pods")
        static let events = Kind(group: "/api/v1", name: "events")

        let group: String
        let name: String
    }

    private static let account = "/var/run/secrets/kubernetes.io/serviceaccount"
    private static let requestSeconds = 5
    /// The API server ends a watch after this time, so that a dead connection does not stay unnoticed.
    private static let watchSeconds = 60

    /// The annotation of a Secret that pods have filled; a replace removes it, and a patch of the data does not.
    static let filledMark = "aviary/filled"
    /// The time before which the API server wants no request, in monotonic seconds.
    private static let restsUntil = Mutex(0.0)

    let namespace: String
    private let client: HTTPSClient

    init() throws(LauncherError) {
        guard let host = ProcessEnvironment["KUBERNETES_SERVICE_HOST"],
            let namespace = KubernetesAPI.read("namespace"),
            let client = try? HTTPSClient(
                host: host, port: Int(ProcessEnvironment["KUBERNETES_SERVICE_PORT"] ?? "") ?? 443,
                authorities: KubernetesAPI.account + "/ca.crt")
        else {
            throw LauncherError(
                .wrong,
                "AVIARY_STATEFUL_SET needs the pod's service account in \(KubernetesAPI.account). Set "
                    + "automountServiceAccountToken: true")
        }
        (self.namespace, self.client) = (namespace, client)
    }

    private static func read(_ name: String) -> String? {
        let bytes = try? AtomicFile.read("\(account)/\(name)", in: POSIXFileSystem())
        return bytes.map { String(FileText.decode($0).prefix { !$0.isNewline }) }
    }

    func get(_ kind: Kind, _ name: String) async throws(LauncherError) -> JSONValue {
        // Another answer would look like an empty object, which a pod would fill anew.
        guard let object = try await send("GET", kind, "/" + name), object["metadata"] != nil else {
            throw LauncherError("the API server's answer for \(kind.name)/\(name) is not an object")
        }
        return object
    }

    func create(_ kind: Kind, _ object: JSONValue) async throws(LauncherError) {
        _ = try await send("POST", kind, "", object)
    }

    /// Deletes an object unless it has changed since it was read; returns whether it has.
    func delete(_ kind: Kind, _ name: String, ifStill object: JSONValue) async throws(LauncherError)
        -> Bool
    {
        let version = JSONValue.fields([
            "resourceVersion": object["metadata"]?["resourceVersion"] ?? .null
        ])
        return try await send("DELETE", kind, "/" + name, .fields(["preconditions": version]))
            != nil
    }

    /// Changes the `data` of an object; `change` returns the keys that differ, with null to remove one.
    ///
    /// If another pod has changed the object meanwhile, `change` gets the new one.
    ///
    /// - Returns: The object afterwards.
    func update(
        _ kind: Kind, _ name: String, _ change: (JSONValue) -> [JSONValue.Field]
    ) async throws(LauncherError) -> JSONValue {
        for _ in 0..<20 {
            let object = try await get(kind, name)
            let fields = change(object)
            let marks = kind.name == Kind.secrets.name && !object.isMarkedFilled
            guard !fields.isEmpty || marks && object["data"] != nil else { return object }
            let mark = JSONValue.object([JSONValue.Field(KubernetesAPI.filledMark, .string("true"))]
            )
            let version = object["metadata"]?["resourceVersion"] ?? .null
            let patch = JSONValue.fields([
                "metadata": JSONValue.fields(["resourceVersion": version]).setting(
                    "annotations", marks ? mark : nil), "data": .object(fields),
            ])
            if let changed = try await send("PATCH", kind, "/" + name, patch) { return changed }
        }
        throw LauncherError("others change \(kind.name)/\(name) all the time")
    }

    /// Changes the record of a pod's ensemble.
    func updateRecord(of pod: Pod, _ change: (inout ClusterRecord) -> Void)
        async throws(LauncherError)
    {
        _ = try await update(.configMaps, pod.recordName) { object in
            var record = ClusterRecord(object)
            let old = record.data
            change(&record)
            let new = record.data
            return Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }
                .map { JSONValue.Field($0, JSONValue(new[$0])) }
        }
    }

    /// Reports the selected objects and then their changes, until the API server ends the watch.
    ///
    /// Only an event tells of a deletion. An API server that restarts also ends a watch before its first one.
    func watch(
        _ kind: Kind, selector: String,
        _ receive: @escaping @Sendable (_ object: JSONValue, _ isDeleted: Bool) -> Void
    ) async throws(LauncherError) {
        let rest = Mutex<[UInt8]>([])
        let failure = Mutex<String?>(nil)
        let query = "?watch=1&timeoutSeconds=\(KubernetesAPI.watchSeconds)&\(selector)"
        _ = try await send("GET", kind, query) { piece in
            // Each event is a line of JSON.
            let lines = rest.withLock { rest in
                var lines = (rest + piece).split(separator: 10, omittingEmptySubsequences: false)
                rest = Array(lines.removeLast())
                return lines
            }
            for line in lines {
                guard let event = JSONValue(parsing: String(decoding: line, as: UTF8.self)),
                    let type = event["type"]?.string, let object = event["object"]
                else { continue }
                if type == "ERROR" {
                    KubernetesAPI.rest(object["details"]?["retryAfterSeconds"]?.integer)
                    failure.withLock { $0 = object["message"]?.string ?? "no reason" }
                } else if type != "BOOKMARK" {
                    receive(object, type == "DELETED")
                }
            }
        }
        if let reason = failure.withLock({ $0 }) {
            throw LauncherError("the API server has ended a watch: \(reason)")
        }
    }

    private static func rest(_ seconds: Int?) {
        guard let seconds else { return }
        restsUntil.withLock { $0 = max($0, MonotonicClock.seconds() + Double(min(seconds, 300))) }
    }

    /// Returns the answer; nil if the object has another version than the request expects.
    private func send(
        _ method: String, _ kind: Kind, _ rest: String, _ body: JSONValue? = nil,
        receive: (@Sendable ([UInt8]) -> Void)? = nil
    ) async throws(LauncherError) -> JSONValue? {
        guard MonotonicClock.seconds() >= KubernetesAPI.restsUntil.withLock({ $0 }) else {
            throw LauncherError("the API server is busy, and has asked for a pause")
        }
        // The kubelet renews the token.
        let headers = [
            ("Authorization", "Bearer \(KubernetesAPI.read("token") ?? "")"),
            ("User-Agent", "aviary"),
            (
                "Content-Type",
                method == "PATCH" ? "application/merge-patch+json" : "application/json"
            ),
        ]
        let seconds =
            KubernetesAPI.requestSeconds + (receive == nil ? 0 : KubernetesAPI.watchSeconds)
        let response: (status: Int, body: String, retryAfter: Int?)
        do {
            response = try await client.send(
                method, "\(kind.group)/namespaces/\(namespace)/\(kind.name)\(rest)",
                headers: headers,
                body: body?.text ?? "", seconds: seconds, receive: receive)
        } catch { throw LauncherError(.unreachable, "the API server cannot be reached: \(error)") }
        let answer = JSONValue(parsing: response.body)
        if response.status == 409 { return nil }
        guard (200..<300).contains(response.status) else {
            KubernetesAPI.rest(response.retryAfter)
            let reason = answer?["message"]?.string ?? "status \(response.status)"
            throw LauncherError("the API server refuses: \(reason)")
        }
        return answer ?? .null
    }
}

extension JSONValue {
    /// Whether pods have filled this Secret, so that only a user can have emptied it.
    var isMarkedFilled: Bool { self["metadata"]?["annotations"]?[KubernetesAPI.filledMark] != nil }
}
