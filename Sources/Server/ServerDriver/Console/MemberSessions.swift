import AviaryRecords
import Formats
import NIOCore
import NIOHTTP1
import ServerCore
import ServerProbes

/// Asks other servers of ours which of some sessions are connected to them.
///
/// The question has the ids, and the answer only their places in the question: an id lets its reader
/// take over the session, and a caller that is no administrator must not learn it.
struct MemberSessions: Sendable {
    /// The most sessions in one question.
    static let countMax = 4000

    /// What the other servers have told.
    struct Found: Sendable {
        var connections: [SessionID: (server: ServerID, view: ConnectionView)] = [:]
        /// The members that did not tell their clients.
        var silent: [ServerID] = []
    }

    let ids: [SessionID]
    /// Whether the watched paths are needed too.
    let needsPaths: Bool

    /// Puts the question into a request.
    func complete(_ fetch: inout HTTPFetch) {
        fetch.method = .POST
        fetch.sizeMax = 32 << 20
        fetch.headers.add(name: "Content-Type", value: "application/json")
        fetch.body = ByteBuffer(string: question.text)
    }

    /// Reads the answers of the members with these ids.
    func read(_ answers: [ByteBuffer?], of members: [ServerID]) -> Found {
        var found = Found()
        for (id, answer) in zip(members, answers) {
            guard let part = answer.flatMap({ read(String(buffer: $0)) }) else {
                found.silent.append(id)
                continue
            }
            for (place, view) in part where ids.indices.contains(place) {
                found.connections[ids[place]] = (id, view)
            }
        }
        return found
    }

    /// The question as JSON.
    var question: JSONValue {
        .fields([
            "sessions": .list(ids.map { .string($0.description) }), "paths": .bool(needsPaths),
        ])
    }

    /// Reads a question; nil if it is something else.
    init?(_ body: String) {
        guard let value = JSONValue(parsing: body), let list = value["sessions"] else { return nil }
        ids = list.elements.prefix(MemberSessions.countMax).map { element in
            let digits = (element.string ?? "").dropFirst(2)
            return SessionID(Int64(bitPattern: UInt64(digits, radix: 16) ?? 0))
        }
        needsPaths = value["paths"] == .bool(true)
    }

    init(_ ids: [SessionID], needsPaths: Bool) {
        self.ids = Array(ids.prefix(MemberSessions.countMax))
        self.needsPaths = needsPaths
    }

    /// Returns the answer to a question: the connections, with their places in it.
    static func answer(_ found: [(place: Int, view: ConnectionView)]) -> JSONValue {
        .fields([
            "connections": .list(
                found.map { place, view in
                    .fields([
                        "place": .integer(place), "address": JSONValue(view.address),
                        "name": JSONValue(view.name), "idle": .integer(Int(view.idle)),
                        "received": .integer(Int(view.received)),
                        "latencyAverage": .decimal(view.latencyAverage),
                        "watchCount": .integer(view.watchCount),
                        "watches": .list(view.watches.map { .string($0.description) }),
                    ])
                })
        ])
    }

    private func read(_ text: String) -> [(Int, ConnectionView)]? {
        guard let list = JSONValue(parsing: text)?["connections"] else { return nil }
        return list.elements.compactMap { element in
            guard let place = element["place"]?.integer else { return nil }
            let watches = (element["watches"]?.elements ?? []).prefix(SessionView.pathsMax)
            return (
                place,
                ConnectionView(
                    address: element["address"]?.string,
                    name: element["name"]?.string, idle: Int64(element["idle"]?.integer ?? 0),
                    received: Int64(element["received"]?.integer ?? 0),
                    latencyAverage: element["latencyAverage"]?.number ?? 0,
                    watchCount: element["watchCount"]?.integer ?? 0,
                    watches: watches.compactMap { $0.string.map { Path($0) } })
            )
        }
    }
}
