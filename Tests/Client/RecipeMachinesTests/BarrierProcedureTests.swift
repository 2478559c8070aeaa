import AviaryJute
import AviaryRecords
import Testing

@testable import AviaryRecipeMachines

private func start<Steps: Procedure>(_ steps: Steps) -> Conversation<ProcedureMachine<Steps>> {
    var conversation = Conversation(ProcedureMachine(steps, path: "/a/b", id: "x", limit: nil))
    conversation.tell(.started)
    return conversation
}

@Test func `a barrier is not closed again after a lost reply`() {
    var closing = start(CloseProcedure("/a/b", acl: ACL.open))
    closing.reply("exists /a", .existence(nil))
    closing.reply("create /a", .made("/a", 1))
    closing.reply("commit", .failed(.connectionLoss))
    closing.reply("sync", .done)
    #expect(
        closing.take() == [
            "exists /a", "create /a container",
            "commit create /a/b persistent, create /a/b.receipts/x ephemeral",
            "sync /a/b.receipts", "exists /a/b.receipts/x",
        ])
    closing.reply("exists", .existence(.created(2)))
    #expect(closing.take() == ["delete /a/b.receipts/x", "done()"])
}

@Test func `of two clients that open a barrier one has done it`() {
    func open(_ found: RecipeReply) -> Conversation<ProcedureMachine<OpenProcedure>> {
        var opening = start(OpenProcedure("/a/b"))
        opening.reply("sync", .done)
        opening.reply("exists", found)
        return opening
    }
    var opening = open(.existence(.created(1)))
    opening.reply("commit", .committed([nil, "/a/b.receipts/x"]))
    #expect(opening.take().last == "done(true)")
    opening = open(.existence(.created(1)))
    opening.reply("commit", .failed(.noNode))
    opening.reply("create /a/b.receipts", .failed(.nodeExists))
    opening.reply("commit", .failed(.noNode))
    #expect(opening.take().suffix(2) == ["done(false)", "finished"])
    // An open barrier gets no receipts.
    opening = open(.existence(nil))
    #expect(opening.take() == ["sync /a/b", "exists /a/b", "done(false)", "finished"])
    // A client that may delete the znode and create none.
    opening = open(.failed(.noAuth))
    opening.reply("commit", .failed(.noNode))
    opening.reply("create /a/b.receipts", .failed(.noAuth))
    opening.reply("delete", .done)
    #expect(opening.take().suffix(3) == ["delete /a/b", "done(true)", "finished"])
}

@Test func `a client at a barrier first lets its server catch up`() {
    var waiting = start(AbsenceProcedure("/a/b"))
    waiting.reply("sync", .done)
    waiting.reply("get", .data([], .created(1)))
    #expect(waiting.take() == ["sync /a/b", "get /a/b watch"])
    waiting.fire("get /a/b watch")
    waiting.reply("get", .failed(.noNode))
    #expect(waiting.take() == ["get /a/b watch", "done()", "finished"])
}

@Test func `a double barrier that failed members have left open is closed`() {
    func enter(_ names: RecipeReply) -> [String] {
        var entering = start(
            EnterProcedure(folder: "/a/b", id: "1", countMin: 2, data: [], acl: ACL.open))
        #expect(entering.take() == ["sync /a/b"])
        entering.reply("sync", .done)
        entering.reply("list", names)
        entering.reply("delete", .done)
        entering.reply("exists", .existence(nil))
        return entering.take().filter {
            $0 != "exists /a/b/ready watch" && $0 != "no request delete"
        }
    }
    #expect(
        enter(.names("ready")) == ["list /a/b", "delete /a/b/ready", "create /a/b/1 ephemeral"])
    #expect(enter(.names("2", "ready"))[1] == "create /a/b/1 ephemeral")
}
