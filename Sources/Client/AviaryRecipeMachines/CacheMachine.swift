import AviaryJute
import AviaryMutants
public import AviaryRecords

/// A znode as a cache knows it.
public struct CachedZnode: Equatable, Sendable {
    /// The data; empty if there is none.
    public var data: [UInt8]
    /// The stat that belongs to the data.
    public var stat: Stat

    /// The data as text, with invalid UTF-8 replaced by U+FFFD.
    public var text: String { String(decoding: data, as: UTF8.self) }

    package init(data: [UInt8], stat: Stat) {
        self.data = data
        self.stat = stat
    }
}

/// Keeps a copy of a znode, and of the znodes below it down to some depth.
///
/// The first copy has all changes that were complete at the start, because the server catches up first.
/// The copy is never older than before: a session sees only newer states, also from another server.
/// Watches report each change once. After a move, the client sets them again with the zxid that it
/// has seen, so the server reports what was missed.
package struct CacheMachine: RecipeMachine {
    package enum Purpose: Hashable, Sendable {
        /// Lets the server catch up before the first read.
        case start
        case data(Path)
        case children(Path)
        /// Waits for the creation of the top znode.
        case appearance
    }

    package enum Command: Sendable {
        case stop
    }

    package enum Report: Equatable, Sendable {
        /// The copy is complete again: it has all changes that were reported.
        case settled([Path: CachedZnode])
        case ended(RecipeEnd)
    }

    package typealias Context = RecipeContext<Purpose, Report>

    private let top: Path
    /// How many levels below the top znode belong to the copy; nil for all.
    private let depthMax: Int?
    private var znodes: [Path: CachedZnode] = [:]
    /// The known znodes, with the names of their children.
    private var tracked: [Path: Set<ByteString>] = [:]
    /// Whether the copy has changed since the last report; it has at the beginning.
    private var isNews = true
    /// The reads without a reply.
    private var reading: Set<Purpose> = []
    /// The reads that wait until fewer are on their way.
    private var queued: [Purpose] = []

    /// The maximum number of reads on their way.
    ///
    /// A client refuses requests when it has too many.
    private static let readingMax = 64

    /// Creates an empty copy.
    package init(top: Path, depthMax: Int?) {
        self.top = top
        self.depthMax = depthMax
    }

    package var nextDeadline: Int64? { nil }

    package mutating func handle(
        _ event: RecipeEvent<Purpose, Command>, _ context: inout Context
    ) {
        switch event {
        case .started: send(.start, &context)
        case .replied(.start, .done, _): track(top, &context)
        case .deadline, .fired(.start): break
        case .commanded(.stop): context.finish()
        case .sessionEnded(let end): context.report(.ended(.session(end)))
        case .fired(.appearance): track(top, &context)
        case .fired(.data(let path)): if tracked[path] != nil { read(.data(path), &context) }
        case .fired(.children(let path)):
            if tracked[path] != nil { read(.children(path), &context) }
        case .replied(let purpose, let reply, _):
            reading.remove(purpose)
            if let next = queued.popLast() { send(next, &context) }
            received(reply, to: purpose, &context)
            if reading.isEmpty || Mutant.copyReportedEarly.isOn, isNews, !context.isFinished {
                isNews = false
                context.report(.settled(znodes))
            }
        }
    }

    private func hasChildren(_ path: Path) -> Bool {
        guard let depthMax else { return true }
        func depth(_ path: Path) -> Int {
            path == .root ? 0 : path.bytes.count { $0 == UInt8(ascii: "/") }
        }
        return depth(path) - depth(top) < depthMax
    }

    private mutating func track(_ path: Path, _ context: inout Context) {
        guard tracked[path] == nil else { return }
        tracked[path] = []
        read(.data(path), &context)
        if hasChildren(path) { read(.children(path), &context) }
    }

    private mutating func read(_ purpose: Purpose, _ context: inout Context) {
        guard reading.insert(purpose).inserted else { return }
        guard reading.count - queued.count <= Self.readingMax else { return queued.append(purpose) }
        send(purpose, &context)
    }

    private func send(_ purpose: Purpose, _ context: inout Context) {
        let request: RecipeRequest =
            switch purpose {
            case .start: .catchUp(top)
            case .data(let path): .getData(path, watch: true)
            case .children(let path): .children(path, watch: true)
            case .appearance: .exists(top, watch: true)
            }
        context.ask(request, for: purpose)
    }

    private mutating func forget(_ path: Path) {
        if znodes.removeValue(forKey: path) != nil { isNews = true }
        for name in tracked.removeValue(forKey: path) ?? [] { forget(path.appending(name)) }
    }

    private mutating func received(
        _ reply: RecipeReply, to purpose: Purpose, _ context: inout Context
    ) {
        switch (purpose, reply) {
        case (.data(let path), .data(let data, let stat)) where tracked[path] != nil:
            if znodes[path]?.stat.mzxid != stat.mzxid { isNews = true }
            znodes[path] = CachedZnode(data: data, stat: stat)
        case (.data(top), .failed(.noNode)):
            forget(top)
            read(.appearance, &context)
        case (.data(let path), .failed(.noNode)): forget(path)
        case (.children, .failed(.noNode)): break
        // A znode that this client may not read stays unknown.
        case (.data(let path), .failed(.noAuth)) where path != top: break
        case (.children(let path), .failed(.noAuth)) where path != top: break
        // After any other refusal the copy would lack something, and no watch would mend that.
        case (.data(let path), .failed(let code)), (.children(let path), .failed(let code)):
            end(.refused(code, path), &context)
        case (_, .failed(let code)): end(.refused(code, top), &context)
        case (.appearance, .existence(.some)): track(top, &context)
        case (.children(let path), .children(let names, _)):
            guard let before = tracked[path] else { return }
            for name in before.subtracting(names).sorted() { forget(path.appending(name)) }
            tracked[path] = Set(names)
            for name in names.sorted() { track(path.appending(name), &context) }
        default: break
        }
    }

    private func end(_ reason: RecipeEnd, _ context: inout Context) {
        context.report(.ended(reason))
        context.finish()
    }
}
