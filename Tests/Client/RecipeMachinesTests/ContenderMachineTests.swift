import AviaryJute
import AviaryRecords
import Testing

@testable import AviaryRecipeMachines

private let id = "0f7c1a2b-3c4d-4e5f-8a9b-0c1d2e3f4a5b"
private let prefix = "_c_\(id)-lock-"
private let own = ByteString("\(prefix)0000000005")
private let ownPath = Path("/locks/a").appending(own)
private let rival: ByteString = "_c_x-lock-0000000004"

private func contender(limit: Int64? = nil) -> Conversation<ContenderMachine> {
    var conversation = Conversation(
        ContenderMachine(
            ContenderMachine.Settings(
                folder: "/locks/a", marker: .mutex, id: id, data: [], acl: ACL.open, limit: limit)))
    conversation.tell(.started)
    return conversation
}

/// Returns a contender that has the lock since the time 1,000.
private func holder() -> Conversation<ContenderMachine> {
    var lock = contender()
    lock.reply("create", .made(ownPath, 40))
    lock.reply("list", .names(own))
    lock.reply("exists", .existence(.created(40)))
    _ = lock.take()
    return lock
}

@Test func `the first contender holds the lock, with the zxid of its znode as token`() {
    var lock = contender()
    #expect(lock.take() == ["create /locks/a/\(prefix) ephemeralSequential"])
    lock.reply("create", .made(ownPath, 40))
    lock.reply("list", .names(own, "_c_y-lock-0000000006"))
    #expect(
        lock.take() == [
            "list /locks/a", "exists \(ownPath) watch",
            "held(\(ownPath), token: \(Zxid(40)), trustedUntil: 4000)",
        ])
}

@Test func `missing parents are created from the top`() {
    var lock = contender()
    lock.reply("create /locks/a/", .failed(.noNode))
    lock.reply("create /locks/a c", .failed(.noNode))
    lock.reply("create /locks c", .made("/locks", 1))
    lock.reply("create /locks/a c", .failed(.nodeExists))
    #expect(
        lock.take().dropFirst() == [
            "create /locks/a container", "create /locks container", "create /locks/a container",
            "create /locks/a/\(prefix) ephemeralSequential",
        ])
}

@Test func `a waiting contender watches only the one before it, and asks the leader at its turn`() {
    var lock = contender()
    lock.reply("create", .made(ownPath, 40))
    lock.reply("list", .names(own, rival, "_c_z-lock-0000000002"))
    #expect(lock.take().last == "get /locks/a/\(rival) watch")
    lock.reply("get", .data([], .created(30)))
    lock.now = 90_000
    lock.fire("get /locks/a/\(rival) watch")
    lock.reply("list", .names(own))
    #expect(lock.take() == ["list /locks/a", "sync /locks/a"])
    lock.reply("sync", .done)
    #expect(lock.take().last == "held(\(ownPath), token: \(Zxid(40)), trustedUntil: 93000)")
}

@Test func `a rival that leaves before the watch is set is not awaited`() {
    var lock = contender()
    lock.reply("create", .made(ownPath, 40))
    lock.reply("list", .names(own, rival))
    lock.reply("get", .failed(.noNode))
    #expect(lock.take().last == "list /locks/a")
}

@Test func `a znode whose creation got no reply is found by its id`() {
    var lock = contender()
    _ = lock.take()
    lock.reply("create", .failed(.connectionLoss))
    lock.reply("sync", .done)
    lock.reply("list", .names(rival, own, ByteString("\(prefix)0000000009")))
    #expect(
        lock.take() == [
            "sync /locks/a", "list /locks/a", "delete /locks/a/\(prefix)0000000009",
            "exists \(ownPath)",
        ])
    lock.reply("exists", .existence(.created(40)))
    lock.reply("list", .names(own))
    #expect(lock.take().last == "held(\(ownPath), token: \(Zxid(40)), trustedUntil: 4000)")
}

@Test func `a creation that did not happen is repeated`() {
    var lock = contender()
    lock.reply("create", .failed(.connectionLoss))
    lock.reply("sync", .done)
    lock.reply("list", .names(rival))
    #expect(lock.take().last == "create /locks/a/\(prefix) ephemeralSequential")
}

@Test func `an interrupted wait removes its znode, also if the creation is not answered yet`() {
    var lock = contender()
    _ = lock.take()
    lock.tell(.commanded(.leave))
    #expect(lock.take() == [])
    lock.reply("create", .failed(.connectionLoss))
    lock.reply("sync", .done)
    lock.reply("list", .names(own))
    #expect(lock.take() == ["sync /locks/a", "list /locks/a", "delete \(ownPath)"])
    lock.reply("delete", .failed(.connectionLoss))
    lock.reply("delete", .failed(.noNode))
    #expect(lock.take().last == "finished")
}

@Test func `a wait ends at its limit, and the znode is removed`() {
    var lock = contender(limit: 10_000)
    lock.reply("create", .made(ownPath, 40))
    lock.reply("list", .names(own, rival))
    _ = lock.take()
    lock.passToDeadline()
    #expect(lock.now == 11_000)
    #expect(lock.take() == ["delete \(ownPath)", "ended(AviaryRecipeMachines.RecipeEnd.timedOut)"])
    lock.reply("delete", .done)
    #expect(lock.take() == ["finished"])
}

@Test func `a limit of zero leaves time for the answers of the ensemble`() {
    var lock = contender(limit: 0)
    #expect(lock.host.nextDeadline == 3_000)
    lock.reply("create", .made(ownPath, 40))
    lock.reply("list", .names(own, rival))
    #expect(
        lock.take().suffix(2) == [
            "delete \(ownPath)", "ended(AviaryRecipeMachines.RecipeEnd.timedOut)",
        ])
}

@Test func `a holder asks for proofs, and each one prolongs the trust`() {
    var lock = holder()
    lock.passToDeadline()
    #expect(lock.now == 2_000)
    lock.now = 2_100
    lock.reply("sync", .done)
    #expect(lock.take() == ["sync /locks/a", "prolonged(until: 6000)"])
}

@Test func `a lock is lost when no server has answered for two thirds of the timeout`() {
    var lock = holder()
    lock.passToDeadline()
    lock.reply("sync", .done)
    lock.passToDeadline()
    #expect(lock.now == 3_000)
    lock.tell(.session(.disconnected))
    lock.passToDeadline()
    #expect(lock.now == 6_000)
    #expect(
        lock.take() == [
            "sync /locks/a", "prolonged(until: 6000)", "sync /locks/a",
            "ended(AviaryRecipeMachines.RecipeEnd.silence)",
        ])
    lock.connect()
    #expect(lock.take() == ["delete \(ownPath)"])
}

@Test func `the first proof of an idle client counts for half of the timeout`() {
    // The last ping was up to 2,000 ms earlier, and the leader may know only that.
    var trust = SessionTrust(sentAt: 10_000, timeout: 6_000)
    #expect(trust.end == 13_000)
    // A proof right after it does not show that the leader has heard of the first one.
    trust.prove(sentAt: 10_100, timeout: 6_000)
    #expect(trust.end == 13_100)
    trust.prove(sentAt: 11_100, timeout: 6_000)
    #expect(trust.end == 15_100)
    // After an interruption, the client is like an idle one.
    trust.prove(sentAt: 15_000, timeout: 6_000)
    #expect(trust.end == 18_000)
}

@Test func `a read-only server proves nothing`() {
    var lock = holder()
    lock.tell(.session(.readOnly))
    lock.passToDeadline()
    #expect(lock.take() == [])
    lock.passToDeadline()
    #expect(lock.take() == ["ended(AviaryRecipeMachines.RecipeEnd.silence)"])
}

@Test func `a proof that arrives too late, after a pause, does not give the lock`() {
    var lock = contender()
    lock.reply("create", .made(ownPath, 40))
    lock.now = 2_500
    lock.reply("list", .names(own))
    _ = lock.take()
    lock.now = 60_000
    lock.reply("sync", .done)
    #expect(lock.take() == ["sync /locks/a"])
    lock.reply("sync", .done)
    #expect(lock.take().last == "held(\(ownPath), token: \(Zxid(40)), trustedUntil: 63000)")
}

@Test func `a holder learns that another client has deleted its znode`() {
    var lock = holder()
    lock.fire("exists \(ownPath) watch")
    lock.reply("exists", .existence(nil))
    #expect(lock.take().contains("ended(AviaryRecipeMachines.RecipeEnd.removed)"))
}

@Test func `the end of the session ends the lock`() {
    var lock = holder()
    lock.tell(.session(.ended(.expired)))
    #expect(
        lock.take() == [
            "ended(AviaryRecipeMachines.RecipeEnd.session(AviaryRecipeMachines.SessionEnd.expired))",
            "finished",
        ])
}

@Test func `a release is confirmed, or given up when the trust ends`() {
    var lock = holder()
    lock.tell(.commanded(.leave))
    lock.reply("delete", .done)
    #expect(lock.take() == ["delete \(ownPath)", "left(isConfirmed: true)", "finished"])

    lock = holder()
    lock.tell(.session(.disconnected))
    lock.tell(.commanded(.leave))
    lock.passToDeadline()
    #expect(lock.take() == ["left(isConfirmed: false)"])
    lock.connect()
    #expect(lock.take() == ["delete \(ownPath)"])
}
