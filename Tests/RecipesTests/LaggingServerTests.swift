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
    func take(after names: RecipeReply) -> [String] {
        var taking = start(TakeProcedure(folder: "/a", prefix: "qn-", acl: ACL.open), limit: 0)
        taking.reply("list", .names())
        taking.reply("catch up", .done)
        #expect(taking.take() == ["list /a", "catch up /a", "list /a watch"])
        taking.reply("list", names)
        taking.tell(.deadline)
        return taking.take()
    }
    #expect(take(after: .names("qn-1")) == ["get /a/qn-1"])
    #expect(take(after: .names()).first == "ended(AviaryRecipeMachines.RecipeEnd.timedOut)")
}

@Test func `a client that finds an item takes it without catching up`() {
    var taking = start(TakeProcedure(folder: "/a", prefix: "qn-", acl: ACL.open))
    taking.reply("list", .names("qn-1"))
    #expect(taking.take() == ["list /a", "get /a/qn-1"])
}

@Test(arguments: ["no number", "9223372036854775807"])
func `a counter refuses a value only after the server has caught up`(old: String) {
    func add(to new: String) -> String {
        var adding = start(CounterProcedure(path: "/a", format: .digits, amount: 1, acl: ACL.open))
        adding.reply("get", .data(Array(old.utf8), .created(1)))
        adding.reply("catch up", .done)
        #expect(adding.take() == ["get /a", "catch up /a", "get /a"])
        adding.reply("get", .data(Array(new.utf8), .created(1, version: 1)))
        return adding.take().first ?? ""
    }
    #expect(add(to: "1").hasPrefix("commit set /a [50] 1"))
    #expect(add(to: old).contains("refused"))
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
