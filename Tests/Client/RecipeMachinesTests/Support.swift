import AviaryJute
import AviaryRecords

@testable import AviaryRecipeMachines

/// Drives a recipe by hand.
///
/// Tests call methods for the events of the ensemble, and read the effects as lines of text.
struct Conversation<Machine: RecipeMachine> {
    var host: RecipeHost<Machine>
    var now: Int64 = 1_000
    private var lines: [String] = []
    /// The requests without a reply, the oldest first.
    private var sent: [(number: UInt64, line: String)] = []
    private var answered: [(number: UInt64, line: String)] = []

    init(_ machine: Machine, timeout: Int64 = 6_000) {
        host = RecipeHost(machine, timeout: timeout)
        connect()
    }

    /// Returns the lines since the last call.
    mutating func take() -> [String] {
        defer { lines = [] }
        return lines
    }

    mutating func tell(_ event: RecipeHost<Machine>.Event) {
        for effect in host.handle(event, now: now) {
            switch effect {
            case .send(let number, let request):
                sent.append((number, Self.line(request)))
                lines.append(Self.line(request))
            case .report(let report): lines.append("\(report)")
            case .finished: lines.append("finished")
            }
        }
    }

    /// Answers the oldest request whose line begins with `words`.
    mutating func reply(_ words: String, _ reply: RecipeReply) {
        guard let place = sent.firstIndex(where: { $0.line.hasPrefix(words) }) else {
            return lines.append("no request \(words)")
        }
        answered.append(sent.remove(at: place))
        tell(.replied(answered[answered.count - 1].number, reply))
    }

    /// Lets the watch fire that the newest answered request with this line has set.
    mutating func fire(_ line: String) {
        guard let place = answered.lastIndex(where: { $0.line == line }) else {
            return lines.append("no watch \(line)")
        }
        tell(.fired(answered[place].number))
    }

    /// Connects the session, with a timeout of six seconds.
    mutating func connect() { tell(.session(.connected(SessionID(7), timeout: 6_000))) }

    /// Lets time pass up to the next deadline of the recipe, and delivers it.
    mutating func passToDeadline() {
        guard let deadline = host.nextDeadline else { return lines.append("no deadline") }
        now = max(now, deadline)
        tell(.deadline)
    }

    private static func line(_ change: RecipeChange) -> String {
        switch change {
        case .create(let path, let data, _, let kind):
            "create \(path) \(kind)" + (data.isEmpty ? "" : " \(data)")
        case .delete(let path, let version): "delete \(path) \(version)"
        case .setData(let path, let data, let version): "set \(path) \(data) \(version)"
        }
    }

    private static func line(_ request: RecipeRequest) -> String {
        switch request {
        case .create(let path, _, _, let kind): "create \(path) \(kind)"
        case .delete(let path, let version): "delete \(path)\(version == -1 ? "" : " \(version)")"
        case .setData(let path, let data, let version):
            "set \(path) \(String(decoding: data, as: UTF8.self)) \(version)"
        case .getData(let path, let watch): "get \(path)\(watch ? " watch" : "")"
        case .exists(let path, let watch): "exists \(path)\(watch ? " watch" : "")"
        case .children(let path, let watch): "list \(path)\(watch ? " watch" : "")"
        case .commit(let changes): "commit " + changes.map(line).joined(separator: ", ")
        case .sync(let path): "sync \(path)"
        case .catchUp(let path): "catch up \(path)"
        }
    }
}

extension Stat {
    /// The stat of a znode that this zxid has created.
    static func created(_ zxid: Int64, version: Int32 = 0) -> Stat {
        Stat(
            StatPersisted(czxid: Zxid(zxid), mzxid: Zxid(zxid), version: version), dataLength: 0,
            numChildren: 0)
    }
}

extension RecipeReply {
    /// The reply to a creation of this path.
    static func made(_ path: Path, _ zxid: Int64) -> RecipeReply { .created(path, .created(zxid)) }
    /// The reply to a list of children.
    static func names(_ names: ByteString...) -> RecipeReply { .children(names, .created(1)) }
}
