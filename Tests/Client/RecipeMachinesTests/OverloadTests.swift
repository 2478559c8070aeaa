import AviaryJute
import AviaryRecords
import Testing

@testable import AviaryRecipeMachines

// A refusal for overload says nothing about a znode. A recipe ends with it or asks again.

extension Conversation {
    /// Refuses a request for overload, expects its repetition after a pause, and answers that.
    fileprivate mutating func replyLate(_ words: String, _ answer: RecipeReply) {
        _ = take()
        reply(words, .failed(.throttledOp))
        tell(.deadline)
        #expect(take() == [])
        passToDeadline()
        #expect(take().map { $0.hasPrefix(words) } == [true])
        reply(words, answer)
    }
}

private func refusal(_ code: ErrorCode, _ path: Path) -> String {
    "ended(AviaryRecipeMachines.RecipeEnd.\(RecipeEnd.refused(code, path)))"
}

private let stat = Stat.created(1)

/// Returns a cache that has asked for the data and the children of `/t` and `/t/a`.
private func cache() -> Conversation<CacheMachine> {
    var cache = Conversation(CacheMachine(top: "/t", depthMax: nil))
    cache.tell(.started)
    cache.reply("catch up", .done)
    cache.reply("list /t watch", .names("a"))
    _ = cache.take()
    return cache
}

@Test(arguments: [("get /t w", "/t"), ("get /t/a", "/t/a"), ("list /t/a", "/t/a")])
func `a cache ends if a read is refused`(request: String, path: String) {
    var cache = cache()
    cache.reply(request, .failed(.throttledOp))
    #expect(cache.take() == [refusal(.throttledOp, Path(path)), "finished"])
}

@Test(arguments: [ErrorCode.throttledOp, .noAuth])
func `a cache takes no refusal for an empty or missing top`(code: ErrorCode) {
    var listing = cache()
    listing.fire("list /t watch")
    listing.reply("list /t watch", .failed(code))
    #expect(listing.take() == ["list /t watch", refusal(code, "/t"), "finished"])

    var waiting = cache()
    waiting.reply("get /t watch", .failed(.noNode))
    waiting.reply("exists", .failed(code))
    #expect(waiting.take() == ["exists /t watch", refusal(code, "/t"), "finished"])
}

@Test(arguments: [ErrorCode.noNode, .noAuth])
func `a cache leaves out a child that is gone or hidden`(code: ErrorCode) {
    var cache = cache()
    cache.reply("get /t watch", .data([], stat))
    cache.reply("get /t/a", .failed(code))
    cache.reply("list /t/a", .failed(code))
    let copy = CacheMachine.Report.settled(["/t": CachedZnode(data: [], stat: stat)])
    #expect(cache.take() == ["\(copy)"])
}

/// Returns an addition whose transaction has lost its reply.
private func additionInDoubt() -> Conversation<ProcedureMachine<CounterProcedure>> {
    let steps = CounterProcedure(path: "/c", format: .digits, amount: 2, acl: ACL.open)
    var counter = Conversation(ProcedureMachine(steps, path: "/c", id: "x", limit: nil))
    counter.tell(.started)
    counter.reply("get", .data([50], stat))
    counter.reply("commit", .failed(.connectionLoss))
    _ = counter.take()
    return counter
}

@Test func `a procedure finds and removes its receipt despite an overload`() {
    var counter = additionInDoubt()
    counter.replyLate("sync", .done)
    counter.replyLate("exists", .existence(stat))
    #expect(counter.take() == ["delete /c.receipts/x", "done(4)"])
    counter.replyLate("delete", .done)
    #expect(counter.take() == ["finished"])
}

@Test(arguments: ["sync", "exists"])
func `a change is uncertain if the server refuses to look for its receipt`(request: String) {
    var counter = additionInDoubt()
    if request == "exists" { counter.reply("sync", .done) }
    counter.reply(request, .failed(.marshallingError))
    counter.reply("delete", .done)
    #expect(
        counter.take().suffix(3) == [
            "delete /c.receipts/x", "ended(AviaryRecipeMachines.RecipeEnd.uncertain)", "finished",
        ])
}

private let own: ByteString = "_c_x-lock-0000000005"

private func contender() -> Conversation<ContenderMachine> {
    let settings = ContenderMachine.Settings(
        folder: "/l", marker: .mutex, id: "x", data: [], acl: ACL.open, limit: nil)
    var lock = Conversation(ContenderMachine(settings))
    lock.tell(.started)
    return lock
}

@Test func `a contender finds and removes its znode despite an overload`() {
    var lock = contender()
    lock.reply("create", .failed(.connectionLoss))
    lock.tell(.commanded(.leave))
    lock.replyLate("sync", .done)
    lock.replyLate("list", .names(own))
    lock.replyLate("delete /l/\(own)", .done)
    #expect(lock.take() == ["finished"])
}

@Test func `a holder learns of the removal of its znode despite an overload`() {
    var lock = contender()
    lock.reply("create", .made(Path("/l").appending(own), 40))
    lock.reply("list", .names(own))
    lock.replyLate("exists", .existence(nil))
    #expect(lock.take().last == "ended(AviaryRecipeMachines.RecipeEnd.removed)")
}

@Test func `a contender ends only after it has removed its second znode too`() {
    var lock = contender()
    lock.reply("create", .failed(.connectionLoss))
    lock.tell(.commanded(.leave))
    lock.reply("sync", .done)
    lock.reply("list", .names(own, "_c_x-lock-0000000006"))
    lock.reply("delete /l/\(own)", .done)
    lock.replyLate("delete /l/_c_x-lock-0000000006", .done)
    #expect(lock.take() == ["finished"])
}

private func owned(by session: Int64) -> Stat {
    var owned = stat
    owned.ephemeralOwner = session
    return owned
}

private func member() -> Conversation<PresenceMachine> {
    var member = Conversation(PresenceMachine(path: "/g/a", data: [], acl: ACL.open))
    member.tell(.started)
    return member
}

/// Returns a member whose znode is in place, and whose update to "a" was refused.
private func updatingMember() -> Conversation<PresenceMachine> {
    var member = member()
    member.reply("create", .made("/g/a", 1))
    member.reply("get", .data([], owned(by: 7)))
    member.tell(.commanded(.update([97])))
    member.reply("set", .failed(.throttledOp))
    _ = member.take()
    return member
}

@Test func `a member comes, stays and leaves despite an overload`() {
    var member = member()
    member.reply("create", .failed(.throttledOp))
    member.passToDeadline()
    member.replyLate("get", .failed(.noNode))
    member.reply("create", .made("/g/a", 1))
    member.replyLate("get", .data([], owned(by: 7)))
    #expect(member.take() == ["present"])
    member.fire("get /g/a watch")
    member.replyLate("get", .data([], owned(by: 7)))
    member.tell(.commanded(.leave))
    member.replyLate("sync", .done)
    member.replyLate("exists", .existence(owned(by: 7)))
    member.replyLate("delete", .done)
    #expect(member.take() == ["left", "finished"])
}

@Test func `a member repeats a refused update, unless a newer one has followed`() {
    var member = updatingMember()
    member.passToDeadline()
    #expect(member.take() == ["set /g/a a -1"])

    member = updatingMember()
    member.tell(.commanded(.update([98])))
    member.passToDeadline()
    #expect(member.take() == ["set /g/a b -1"])
}

@Test func `a refused update does not reach the next member of that name`() {
    var replaced = updatingMember()
    replaced.fire("get /g/a watch")
    replaced.reply("get", .data([], owned(by: 8)))
    replaced.passToDeadline()
    #expect(replaced.take() == ["get /g/a watch"])

    var leaving = updatingMember()
    leaving.tell(.commanded(.leave))
    leaving.passToDeadline()
    #expect(leaving.take() == ["sync /g/a"])
}
