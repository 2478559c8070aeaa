import AviaryJute
import AviaryRecords
import Testing

@testable import AviaryRecipeMachines

private typealias Counting = ProcedureMachine<CounterProcedure>

private func counter(limit: Int64? = nil) -> Conversation<Counting> {
    let steps = CounterProcedure(path: "/c", format: .digits, amount: 2, acl: ACL.open)
    var counter = Conversation(Counting(steps, path: "/c", id: "x", limit: limit))
    counter.tell(.started)
    return counter
}

private let change = "commit set /c [52] 7, create /c.receipts/x ephemeral"

@Test func `a change is one transaction with its receipt, which is removed afterwards`() {
    var counter = counter()
    counter.reply("get", .data([50], .created(1, version: 7)))
    counter.reply("commit", .committed([nil, "/c.receipts/x"]))
    #expect(counter.take() == ["get /c", change, "delete /c.receipts/x", "done(4)"])
    counter.reply("delete", .done)
    #expect(counter.take() == ["finished"])
}

@Test func `a change without a reply is repeated only if its receipt is missing`() {
    var counter = counter()
    counter.reply("get", .data([50], .created(1, version: 7)))
    counter.reply("commit", .failed(.connectionLoss))
    counter.reply("sync", .done)
    counter.reply("exists", .existence(nil))
    #expect(
        counter.take() == [
            "get /c", change, "sync /c.receipts", "exists /c.receipts/x", change,
        ])
    counter.reply("commit", .failed(.connectionLoss))
    counter.reply("sync", .done)
    counter.reply("exists", .existence(.created(9)))
    #expect(counter.take().last == "done(4)")
}

@Test func `a client that was slower reads again`() {
    var counter = counter()
    counter.reply("get", .data([50], .created(1, version: 7)))
    counter.reply("commit", .failed(.badVersion))
    counter.reply("get", .data([51], .created(1, version: 8)))
    #expect(counter.take().last == "commit set /c [53] 8, create /c.receipts/x ephemeral")
}

@Test func `the folder of the receipts is created when it is missing`() {
    var counter = counter()
    counter.reply("get", .failed(.noNode))
    counter.reply("commit", .failed(.noNode))
    #expect(counter.take().last == "create /c.receipts container")
    counter.reply("create", .made("/c.receipts", 5))
    #expect(counter.take() == ["commit create /c persistent [50], create /c.receipts/x ephemeral"])
}

@Test func `a caller learns whether a change may have happened`() {
    var counted = counter(limit: 5_000)
    counted.passToDeadline()
    #expect(counted.take().contains("ended(AviaryRecipeMachines.RecipeEnd.unreachable)"))
    counted = counter(limit: 5_000)
    counted.reply("get", .data([50], .created(1, version: 7)))
    counted.passToDeadline()
    #expect(counted.take().contains("ended(AviaryRecipeMachines.RecipeEnd.uncertain)"))
    counted.reply("commit", .committed([nil, "/c.receipts/x"]))
    counted.reply("delete", .done)
    #expect(counted.take() == ["delete /c.receipts/x", "finished"])
}

@Test func `the formats of counters are those of the other libraries`() {
    #expect(CounterFormat.long.bytes(258) == [0, 0, 0, 0, 0, 0, 1, 2])
    #expect(CounterFormat.long.number([255, 255, 255, 255, 255, 255, 255, 254]) == -2)
    #expect(CounterFormat.short.bytes(1 << 31) == nil)
    #expect(CounterFormat.short.number([0, 0, 1, 0]) == 256)
    #expect(CounterFormat.short.number([0, 0, 1]) == nil)
    #expect(CounterFormat.digits.number(Array("-12".utf8)) == -12)
    #expect(CounterFormat.digits.number([]) == 0)
}

@Test func `a member waits for the end of its former session`() {
    var member = Conversation(PresenceMachine(path: "/g/a", data: [1], acl: ACL.open))
    member.tell(.started)
    member.reply("create", .failed(.nodeExists))
    var former = Stat.created(3)
    former.ephemeralOwner = 6
    member.reply("get", .data([1], former))
    #expect(member.take() == ["create /g/a ephemeral", "get /g/a watch"])
    member.fire("get /g/a watch")
    member.reply("get", .failed(.noNode))
    member.reply("create", .made("/g/a", 4))
    var own = Stat.created(4)
    own.ephemeralOwner = 7
    member.reply("get", .data([1], own))
    #expect(
        member.take() == ["get /g/a watch", "create /g/a ephemeral", "get /g/a watch", "present"])
}

@Test func `a cache reads each change once, and reports complete states`() {
    var cache = Conversation(CacheMachine(top: "/t", depthMax: 1))
    cache.tell(.started)
    #expect(cache.take() == ["catch up /t"])
    cache.reply("catch up", .done)
    cache.reply("get /t", .data([1], .created(1)))
    cache.reply("list /t", .names("a"))
    #expect(cache.take() == ["get /t watch", "list /t watch", "get /t/a watch"])
    cache.reply("get /t/a", .data([2], .created(2)))
    #expect(cache.take().count == 1)
    cache.fire("get /t/a watch")
    cache.fire("list /t watch")
    cache.reply("get /t/a", .failed(.noNode))
    #expect(cache.take() == ["get /t/a watch", "list /t watch"])
    cache.reply("list /t", .names())
    #expect(cache.take().first?.hasPrefix("settled([/t:") == true)
}
