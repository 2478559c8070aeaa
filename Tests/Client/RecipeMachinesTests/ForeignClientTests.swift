// What clients of other libraries need from a recipe, and what they can leave behind.

import AviaryJute
import AviaryRecords
import Testing

@testable import AviaryRecipeMachines

private func start<Steps: Procedure>(_ steps: Steps) -> Conversation<ProcedureMachine<Steps>> {
    var conversation = Conversation(ProcedureMachine(steps, path: "/a", id: "x", limit: nil))
    conversation.tell(.started)
    return conversation
}

private let usedUp = "ended(AviaryRecipeMachines.RecipeEnd.counterUsedUp)"

@Test(arguments: ["2147483647", "-2147483648"])
func `a contender with a number from the end of the counter gives up`(_ number: String) {
    var lock = Conversation(
        ContenderMachine(
            ContenderMachine.Settings(
                folder: "/a", marker: .mutex, id: "x", data: [], acl: ACL.open, limit: nil)))
    lock.tell(.started)
    let own = ByteString("_c_x-lock-\(number)")
    lock.reply("create", .made(Path("/a").appending(own), 40))
    lock.reply("list", .names(own, ByteString("_c_y-lock-\(number)")))
    #expect(lock.take().suffix(2) == ["delete /a/\(own)", usedUp])
}

@Test(arguments: [Int32.max, Int32.max - 1])
func `a contender that a server refuses learns whether the counter is the reason`(_ count: Int32) {
    var lock = Conversation(
        ContenderMachine(
            ContenderMachine.Settings(
                folder: "/a", marker: .mutex, id: "x", data: [], acl: ACL.open, limit: nil)))
    lock.tell(.started)
    lock.reply("create", .failed(.badArguments))
    var stat = Stat.created(1)
    (stat.cversion, stat.numChildren) = (count &* 2 &- 3, 3)
    lock.reply("exists", .existence(stat))
    let end = lock.take().first { $0.hasPrefix("ended") }
    #expect(count == .max ? end == usedUp : end?.contains("refused") == true)
}

@Test func `a queue takes no item near the end of its counter`() {
    func put(after count: Int32) -> String? {
        var stat = Stat.created(1)
        // A server reports creations and deletions together, in 32 bits.
        (stat.cversion, stat.numChildren) = (count &* 2 &- 3, 3)
        var putting = start(PutProcedure(folder: "/a", prefix: "qn-", data: [], acl: ACL.open))
        putting.reply("exists", .existence(stat))
        return putting.take().dropFirst().first
    }
    for count: Int32 in [3, 1_500_000_000, 2_146_999_999] {
        #expect(put(after: count)?.hasPrefix("commit create /a/qn-") == true)
    }
    #expect(put(after: 2_147_000_000) == usedUp && put(after: .max) == usedUp)
}

@Test func `an item whose name can repeat is not taken`() {
    func take(_ names: RecipeReply) -> [String] {
        var taking = start(TakeProcedure(folder: "/a", prefix: "qn-", acl: ACL.open))
        taking.reply("catch up", .done)
        taking.reply("list", names)
        return taking.take()
    }
    #expect(take(.names("qn--2147483648", "qn-2147483646")).last == "get /a/qn-2147483646")
    #expect(take(.names("qn--2147483648", "qn-2147483647")).contains(usedUp))
}

/// Returns a member of a double barrier for two, which has created its znode.
private func member(finding ready: Stat?) -> Conversation<ProcedureMachine<EnterProcedure>> {
    var entering = start(
        EnterProcedure(folder: "/a", id: "1", countMin: 2, data: [], acl: ACL.open))
    entering.reply("sync", .done)
    entering.reply("list", .names("2"))
    entering.reply("exists", .existence(ready))
    entering.reply("create", .made("/a/1", 1))
    return entering
}

@Test func `a double barrier opens although kazoo has deleted the znode for that again`() {
    var entering = member(finding: nil)
    entering.fire("exists /a/ready watch")
    entering.reply("list", .names("1"))
    #expect(entering.take().suffix(2) == ["done()", "finished"])
}

@Test func `the end of an earlier round does not open a double barrier`() {
    var entering = member(finding: .created(1))
    entering.fire("exists /a/ready watch")
    for _ in 0..<2 {
        entering.reply("exists", .existence(nil))
        entering.reply("list", .names("1"))
    }
    #expect(entering.take().suffix(2) == ["exists /a/ready watch", "list /a"])
}

@Test(arguments: [false, true])
func `a member does not open a barrier again that kazoo is leaving`(_ isLeaving: Bool) {
    let kazoo = ByteString(String(repeating: "a", count: 32))
    var entering = member(finding: nil)
    entering.reply("list", .names("1", kazoo))
    entering.reply("create /a/ready", .made("/a/ready", 3))
    var stat = Stat.created(1)
    // Kazoo has created and deleted the znode in the meantime.
    (stat.cversion, stat.numChildren) = (isLeaving ? 5 : 3, 3)
    entering.reply("list", .children(["1", kazoo, "ready"], stat))
    let last = entering.take().last
    #expect(last == (isLeaving ? "delete /a/ready" : "finished"))
}
