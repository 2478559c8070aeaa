import AviaryJute
import AviaryRecords
import Formats
import NIOCore
import ServerCore

// Single znodes, their children, and the search for names.

extension ConsoleResponder {
    /// Answers `/data/znode?path=/a&after=NAME&count=200`.
    func znode(
        _ request: HTTPRequest, _ caller: Caller
    ) async throws(ConsoleRefusal) -> JSONValue {
        let query = request.query
        let path = Path(query["path"] ?? "/")
        guard path.isValid else { throw ConsoleRefusal(.badArguments, path) }
        let count = try count(in: query, standard: 200)
        let held = caller.identities
        let found = try await ask { replica, _ in replica.znode(at: path, credentials: held) }
        let view = try found.orRefusal(path)
        let names = try await names(of: path, query["after"].map { ByteString($0) }, count, held)
        var children: [ChildView] = []
        for start in stride(from: 0, to: names.names.count, by: 250) {
            let some = Array(names.names[start..<min(start + 250, names.names.count)])
            children += try await ask { replica, _ in
                replica.children(some, of: path, credentials: held)
            }
        }
        let owner = SessionID(view.stat.ephemeralOwner)
        return .object(
            [JSONValue.Field("path", .string(path.description))] + view.stat.fields + [
                JSONValue.Field(
                    "owner", owner == .none ? .null : .string(caller.names.text(owner))),
                JSONValue.Field("data", .string(view.data.base64)),
                JSONValue.Field("acl", .list(view.acl.map(\.json))),
                JSONValue.Field("children", .list(children.map(\.json))),
                JSONValue.Field("next", JSONValue(names.next?.description)),
            ])
    }

    /// Returns a page of the names of a znode's children.
    private func names(
        of path: Path, _ after: ByteString?, _ count: Int, _ held: [Identity]
    ) async throws(ConsoleRefusal) -> (names: [ByteString], next: ByteString?) {
        guard count > 0 else { return ([], nil) }
        let serverLoop = host
        let listing = try await turn {
            NIOLoopBound(
                ChildListing(of: path, after: after, credentials: held),
                eventLoop: serverLoop.value.loop)
        }
        var page = NamePage(countMax: count)
        while true {
            let end = page.end
            let slice = try await ask { replica, _ in
                listing.value.next(replica, before: end)
            }.orRefusal(path)
            page.add(slice.names)
            if slice.isLast { return (page.names, page.next) }
        }
    }

    /// Returns the parameter `count`, which is at most 1000.
    func count(
        in query: [String: String], standard: Int
    ) throws(ConsoleRefusal) -> Int {
        guard let text = query["count"] else { return standard }
        guard let count = Int(text), (0...1000).contains(count) else {
            throw ConsoleRefusal(400, "count is a number from 0 to 1000.")
        }
        return count
    }

    // MARK: Search

    /// The znodes after which an answer is sent, and the matches: a page shows them meanwhile.
    private static let lookedAtMax = 100_000
    private static let foundMax = 200
    private static let textMax = 1000

    /// Answers `/data/search?text=lock&after=CURSOR`.
    func search(
        _ request: HTTPRequest, _ caller: Caller
    ) async throws(ConsoleRefusal) -> JSONValue {
        let text = request.query["text"] ?? ""
        guard !text.isEmpty, text.utf8.count <= ConsoleResponder.textMax else {
            throw ConsoleRefusal(400, "text is a part of a name, with at most 1000 bytes.")
        }
        let held = caller.identities
        let searches = searches
        var id = request.query["after"]
        var found: [Path] = []
        var lookedAt = 0
        while true {
            let known = id
            let (next, slice) = try await ask { replica, _ in
                let id = known ?? searches.value.begin(text, held, in: replica)
                return (id, searches.value.next(id, text, held, in: replica))
            }
            guard let slice else {
                throw ConsoleRefusal(410, "This search has expired. Begin it again.")
            }
            id = next
            found += slice.found
            lookedAt += slice.lookedAt
            guard !slice.isLast, lookedAt < ConsoleResponder.lookedAtMax,
                found.count < ConsoleResponder.foundMax
            else {
                return .fields([
                    "found": .list(found.map { .string($0.description) }),
                    "looked": .integer(lookedAt), "next": slice.isLast ? .null : .string(next),
                ])
            }
        }
    }
}

extension Result where Failure == ErrorCode {
    /// Returns the value, or throws the error in words.
    func orRefusal(_ path: Path) throws(ConsoleRefusal) -> Success {
        switch self {
        case .success(let value): return value
        case .failure(let code): throw ConsoleRefusal(code, path)
        }
    }
}

extension [UInt8] {
    /// The bytes in base64.
    var base64: String { String(decoding: Base64.encode(self), as: UTF8.self) }
}

extension Stat {
    fileprivate var fields: [JSONValue.Field] {
        [
            JSONValue.Field("czxid", .string(czxid.description)),
            JSONValue.Field("mzxid", .string(mzxid.description)),
            JSONValue.Field("pzxid", .string(pzxid.description)),
            JSONValue.Field("ctime", .integer(Int(ctime))),
            JSONValue.Field("mtime", .integer(Int(mtime))),
            JSONValue.Field("version", .integer(Int(version))),
            JSONValue.Field("cversion", .integer(Int(cversion))),
            JSONValue.Field("aversion", .integer(Int(aversion))),
            JSONValue.Field("dataLength", .integer(Int(dataLength))),
            JSONValue.Field("childCount", .integer(Int(numChildren))),
        ]
    }
}

extension ChildView {
    fileprivate var json: JSONValue {
        .fields([
            "name": .string(name.description),
            "childCount": JSONValue(stat.map { Int($0.numChildren) }),
            "dataLength": JSONValue(stat.map { Int($0.dataLength) }),
            "isEphemeral": stat.map { .bool($0.ephemeralOwner != 0) } ?? .null,
        ])
    }
}

extension ACL {
    fileprivate var json: JSONValue {
        let letters: [(Permissions, String)] = [
            (.create, "c"), (.delete, "d"), (.read, "r"), (.write, "w"), (.admin, "a"),
        ]
        let granted = letters.filter { permissions.contains($0.0) }.map(\.1).joined()
        return .fields([
            "scheme": .string(identity.scheme.description), "id": .string(identity.id.description),
            "permissions": .string(granted),
        ])
    }
}
