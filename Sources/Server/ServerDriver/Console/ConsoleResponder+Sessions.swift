import AviaryJute
import AviaryRecipeMachines
import AviaryRecords
import Formats
import NIOCore
import ServerCore

// Sessions with what belongs to them, and queues with their members.

extension ConsoleResponder {
    /// Answers `/data/sessions?after=ID&count=500`.
    func sessions(
        _ request: HTTPRequest, _ caller: Caller
    ) async throws(ConsoleRefusal) -> JSONValue {
        let count = try count(in: request.query, standard: 500)
        let timeouts = try await ask { replica, _ in replica.sessionTimeouts }
        let after = request.query["after"]
        let named = timeouts.keys.map { (name: caller.names.text($0), id: $0) }
            .filter { session in after.map { session.name > $0 } ?? true }
            .sorted { $0.name < $1.name }
        let page = Array(named.prefix(count))
        let ids = page.map(\.id)
        let views = try await views(of: ids, caller, needsPaths: true)
        let others = try await others(request, caller, views, needsPaths: true)
        let own = try await ask { replica, _ in replica.serverID }
        let list = zip(page, views).map { session, view -> JSONValue in
            let elsewhere = others.connections[session.id]
            let connection = view.connection ?? elsewhere?.view
            let server = view.connection == nil ? elsewhere?.server : own
            return .object(
                [
                    JSONValue.Field("id", .string(session.name)),
                    JSONValue.Field("server", JSONValue(server.map { Int($0.rawValue) })),
                    JSONValue.Field("timeout", JSONValue(timeouts[session.id].map { Int($0) })),
                    JSONValue.Field("ephemeralCount", .integer(view.ephemeralCount)),
                    JSONValue.Field("ephemerals", view.ephemerals.json),
                ] + connection.fields(isAdministrator: caller.isAdministrator))
        }
        return .fields([
            "sessions": .list(list), "count": .integer(timeouts.count),
            "next": JSONValue(named.count > page.count ? page.last?.name : nil),
            "silent": .list(others.silent.map { .integer(Int($0.rawValue)) }),
        ])
    }

    /// Returns what this server knows about sessions, in as many turns as it needs.
    private func views(
        of ids: [SessionID], _ caller: Caller, needsPaths: Bool
    ) async throws(ConsoleRefusal) -> [SessionView] {
        var views: [SessionView] = []
        while views.count < ids.count {
            let rest = ids[views.count...]
            views += try await ask { replica, now in
                replica.sessions(
                    rest, credentials: caller.identities, needsPaths: needsPaths, now)
            }
        }
        return views
    }

    /// Asks the other servers about the sessions without a connection to this one.
    private func others(
        _ request: HTTPRequest, _ caller: Caller, _ views: [SessionView], needsPaths: Bool
    ) async throws(ConsoleRefusal) -> MemberSessions.Found {
        let question = MemberSessions(
            views.filter { $0.connection == nil }.map(\.id), needsPaths: needsPaths)
        let (members, parts) = try await askOthers(request) { question.complete(&$0) }
        var found = question.read(parts, of: members)
        guard needsPaths else { return found }
        // The other servers see the address of this one, which may have more rights than the caller.
        let watched = found.connections.filter { !$0.value.view.watches.isEmpty }
        for start in stride(from: 0, to: watched.count, by: 100) {
            let some = watched.dropFirst(start).prefix(100).map { ($0.key, $0.value.view.watches) }
            let visible = try await ask { replica, _ in
                some.map { id, watches in
                    (id, replica.visiblePaths(watches, credentials: caller.identities))
                }
            }
            for (id, watches) in visible { found.connections[id]?.view.watches = watches }
        }
        return found
    }

    /// Answers another server, which asks about some sessions.
    func connections(
        _ request: HTTPRequest, _ caller: Caller
    ) async throws(ConsoleRefusal) -> JSONValue {
        guard let question = MemberSessions(String(buffer: request.body)) else {
            throw ConsoleRefusal(400, "The body is no list of sessions.")
        }
        let views = try await views(of: question.ids, caller, needsPaths: question.needsPaths)
        return MemberSessions.answer(
            views.enumerated().compactMap { place, view in
                guard var connection = view.connection else { return nil }
                if !caller.isAdministrator { (connection.address, connection.name) = (nil, nil) }
                return (place, connection)
            })
    }

    // MARK: Queues

    private static let queuesMax = 200
    private static let membersMax = 20

    /// Answers `/data/queues`.
    func queues(
        _ request: HTTPRequest, _ caller: Caller
    ) async throws(ConsoleRefusal) -> JSONValue {
        let held = caller.identities
        let host = host
        let gathering = try await turn {
            NIOLoopBound(
                QueueGathering(host.value.replica, credentials: held), eventLoop: host.value.loop)
        }
        var book = QueueBook(membersMax: ConsoleResponder.membersMax)
        while true {
            let found = try await ask { replica, _ in gathering.value.next(replica) }
            book.add(found.znodes)
            if found.isLast { break }
        }
        var queues: [(path: Path, kind: QueueKind, count: Int, members: [QueueMember])] = []
        for (path, queue) in book.longest(ConsoleResponder.queuesMax) {
            let names = queue.first.map(\.name)
            let (members, hasOneChild) = try await ask { replica, _ in
                (
                    replica.members(names, ofQueue: path, credentials: held),
                    replica.hasOneChild(path)
                )
            }
            guard let first = members.first else { continue }
            if queue.isOrdered {
                queues.append(
                    (path, QueueKind(members.map(\.name), in: path), queue.count, members))
            } else if queue.count == 1, !hasOneChild {
                // It stands among znodes of other kinds, as Kafka's /controller does.
                queues.append((path.appending(first.name), .single, 1, members))
            } else {
                queues.append((path, .group, queue.count, members))
            }
        }
        let addresses = try await addresses(
            of: queues.flatMap(\.members).compactMap(\.session), request, caller)
        return .fields([
            "queues": .list(
                queues.map { path, kind, count, members in
                    .fields([
                        "path": .string(path.description), "kind": .string(kind.rawValue),
                        "count": .integer(count),
                        "members": .list(members.map { $0.json(caller.names, addresses) }),
                    ])
                })
        ])
    }

    /// Returns the addresses of the clients with these sessions, for an administrator.
    func addresses(
        of sessions: [SessionID], _ request: HTTPRequest, _ caller: Caller
    ) async throws(ConsoleRefusal) -> [SessionID: String] {
        guard caller.isAdministrator else { return [:] }
        let views = try await views(of: Array(Set(sessions)), caller, needsPaths: false)
        let others = try await others(request, caller, views, needsPaths: false)
        var addresses = others.connections.compactMapValues(\.view.address)
        for view in views { if let own = view.connection?.address { addresses[view.id] = own } }
        return addresses
    }
}

/// What the members of a queue wait for, by the names that client libraries give them.
enum QueueKind: String {
    case lock
    case sharedLock = "shared lock"
    case election, group, queue
    /// A znode that the first client has created, and that no other client can wait for.
    case single

    /// `path` is that of the queue.
    init(_ names: [ByteString], in path: Path) {
        let markers = names.compactMap { ContenderName($0)?.marker }
        if markers.contains(where: \.isShared) || markers.contains(.write) {
            self = .sharedLock
        } else if markers.contains(.latch) {
            self = .election
        } else if !markers.isEmpty {
            // The elections of kazoo are locks.
            let parts = path.description.lowercased().split(separator: "/")
            let isElection =
                parts.contains { $0.contains("election") } || parts.last?.contains("leader") == true
            self = isElection ? .election : .lock
        } else {
            let name = names.first?.description.lowercased().dropLast(10) ?? ""
            // The recipe of the manual names the candidates of an election n_0000000001.
            let isElection = ["elect", "leader"].contains { name.contains($0) }
            if isElection || name.hasSuffix("n_") {
                self = .election
            } else if name.contains("lock") {
                self = .lock
            } else if name.contains("party") || name.contains("member") {
                self = .group
            } else {
                self = .queue
            }
        }
    }
}

extension QueueMember {
    fileprivate func json(_ names: SessionNames, _ addresses: [SessionID: String]) -> JSONValue {
        .fields([
            "name": .string(name.description), "session": JSONValue(session.map { names.text($0) }),
            "address": JSONValue(session.flatMap { addresses[$0] }),
            "since": JSONValue(since.map { Int($0) }), "label": JSONValue(label),
        ])
    }

    /// The data of the znode if it is a line of text.
    private var label: String? {
        guard let data, !data.isEmpty, let text = String(validating: data, as: UTF8.self),
            text.unicodeScalars.allSatisfy({ $0.properties.generalCategory != .control })
        else { return nil }
        return text
    }
}

extension ConnectionView? {
    /// The fields of a session that only the server of its connection knows.
    fileprivate func fields(isAdministrator: Bool) -> [JSONValue.Field] {
        [
            JSONValue.Field("address", isAdministrator ? JSONValue(self?.address) : .null),
            JSONValue.Field("name", isAdministrator ? JSONValue(self?.name) : .null),
            JSONValue.Field("idle", JSONValue(self.map { Int($0.idle) })),
            JSONValue.Field("received", JSONValue(self.map { Int($0.received) })),
            JSONValue.Field("latencyAverage", JSONValue(self?.latencyAverage)),
            JSONValue.Field("watchCount", JSONValue(self?.watchCount)),
            JSONValue.Field("watches", self?.watches.json ?? .null),
        ]
    }
}

extension [Path] {
    fileprivate var json: JSONValue { .list(map { .string($0.description) }) }
}
