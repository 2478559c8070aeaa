import AviaryJute
import AviaryRecords
import Testing

@testable import AviaryRecipeMachines

// A recipe tells its caller nothing that only a server behind the leader believes.

private func start<Steps: Procedure>(
    _ steps: Steps, limit: Int64? = nil
) -> Conversation<ProcedureMachine<Steps>> {
    var conversation = Conversation(ProcedureMachine(steps, path: "/a", id: "x", limit: limit))
    conversation.tell(.started)
    return conversation
}

@Test func `a queue counts as empty only after the server has caught up`() {
    var taking = start(TakeProcedure(folder: "/a", prefix: "qn-", acl: ACL.open), limit: 0)
    taking.reply("catch up", .done)
    taking.reply("list", .names())
    taking.reply("list", .names())
    #expect(taking.take() == ["catch up /a", "list /a", "list /a watch"])
    taking.tell(.deadline)
    #expect(taking.take().first == "ended(AviaryRecipeMachines.RecipeEnd.timedOut)")
}

@Test(arguments: [
    RecipeReply.failed(.noAuth), .data(Array("no number".utf8), .created(1)),
    .data(Array("\(Int64.max)".utf8), .created(1)),
])
func `a counter refuses an addition only after the server has caught up`(old: RecipeReply) {
    func add(to new: RecipeReply) -> String {
        var adding = start(CounterProcedure(path: "/a", format: .digits, amount: 1, acl: ACL.open))
        adding.reply("get", old)
        adding.reply("catch up", .done)
        #expect(adding.take() == ["get /a", "catch up /a", "get /a"])
        adding.reply("get", new)
        return adding.take().first ?? ""
    }
    #expect(add(to: .data([49], .created(1, version: 1))).hasPrefix("commit set /a [50] 1"))
    #expect(add(to: old).contains("refused"))
}

@Test func `a cache ends if its server refuses to catch up`() {
    var cache = Conversation(CacheMachine(top: "/t", depthMax: 0))
    cache.tell(.started)
    #expect(cache.take() == ["catch up /t"])
    cache.reply("catch up", .failed(.throttledOp))
    let lines = cache.take()
    #expect(lines.count == 2 && lines[0].contains("refused") && lines[1] == "finished")
}

@Test func `a cache reads from a read-only server, which cannot catch up`() {
    var cache = Conversation(CacheMachine(top: "/t", depthMax: 0))
    cache.tell(.session(.readOnly))
    cache.tell(.started)
    cache.reply("catch up", .failed(.notReadOnly))
    #expect(cache.take() == ["catch up /t", "get /t watch"])
}

@Test func `a cache catches up again if the connection is lost before the reply`() {
    var cache = Conversation(CacheMachine(top: "/t", depthMax: 0))
    cache.tell(.started)
    cache.reply("catch up", .failed(.connectionLoss))
    #expect(cache.take() == ["catch up /t", "catch up /t"])
}
