import AviaryRecords
import Configuration
import Testing

@testable import ServerCore
@testable import Tree

/// At the end of a parent's counter, a sequential create fails and repeats no number.
struct SequenceEndTests {
    private let tree: DataTree
    private var preparation = Preparation(
        access: AccessControl(AccessSettings()), extendedTypesEnabled: true, reconfigEnabled: false)
    private var zxid: Int64 = 10

    /// Makes the znode `/q`, which has one number left.
    init() throws {
        let server = try StandaloneServer()
        try server.client().create("/q")
        tree = server.replica.tree
        let index = try #require(tree.find("/q" as Path))
        var stat = tree.persistedStat(of: index)
        stat.cversion = .max - 1
        tree.replaceStat(of: index, with: stat)
        preparation.pending.willPrepare(over: tree)
    }

    private func create(_ path: Path, flags: Int32 = 2) -> CreateOperation {
        CreateOperation(
            type: flags == 6 ? .createTTL : .create, path: path, data: [], acl: ACL.open,
            flags: flags, timeToLive: flags == 6 ? 1000 : -1)
    }

    /// Returns the created paths and the errors of a write; the earlier writes are still pending.
    private mutating func results(_ request: WriteRequest) -> [String] {
        func texts(_ body: TransactionBody) -> [String] {
            switch body {
            case .create(let create): [create.path.description]
            case .multi(let bodies): bodies.flatMap(texts)
            case .error(let code): ["\(code)"]
            default: []
            }
        }
        zxid += 1
        let context = Preparation.Context(
            tree: tree, zxid: Zxid(zxid), time: 1, session: SessionID(7), credentials: [],
            membership: nil)
        do { return texts(try preparation.prepare(request, context)) } catch { return ["\(error)"] }
    }

    private let refusal = "\(ErrorCode.badArguments)"

    @Test(arguments: [2, 3, 6] as [Int32])
    mutating func `the last number is given once`(flags: Int32) {
        #expect(results(.create(create("/q/a-", flags: flags))) == ["/q/a-2147483646"])
        #expect(results(.create(create("/q/b-", flags: flags))) == [refusal])
        #expect(results(.create(create("/q/plain", flags: 0))) == ["/q/plain"])
        #expect(results(.create(create("/q/c-", flags: flags))) == [refusal])
    }

    @Test mutating func `a multi that needs two numbers fails, and takes none`() {
        let both = results(.multi([.create(create("/q/a-")), .create(create("/q/b-"))]))
        #expect(both.last == refusal)
        #expect(results(.multi([.create(create("/q/c-"))])) == ["/q/c-2147483646"])
    }

    @Test mutating func `a multi of ClickHouse gets no number after the last`() {
        let first = WriteRequest.extended(.createIfNotExists(create("/q/plain", flags: 0)))
        #expect(results(.multi([first, .create(create("/q/log-"))])).last == refusal)
    }
}
