import AviaryRecords
import Testing

@testable import AviaryClient

/// Requests of cancelled tasks, and watches whose watchers have gone.
@Suite struct WithdrawalTests {
    private func served() -> Transcript {
        var talk = Transcript(["a", "b"])
        talk.start()
        talk.dialed()
        talk.accepted()
        _ = talk.take()
        return talk
    }

    @Test func `a cancelled request ends at once, and its reply is ignored`() {
        var talk = served()
        talk.submit(1)
        talk.submit(2)
        talk.withdraw(1)
        talk.withdraw(1)
        #expect(talk.take() == ["send 1:4", "send 2:4", "complete 1 Cancelled?"])
        talk.reply(1)
        talk.reply(2)
        #expect(talk.take() == ["complete 2 ok"])
        talk.submit(3)
        talk.withdraw(3)
        talk.now = 5_000
        talk.lost()
        #expect(talk.take() == ["send 3:4", "complete 3 Cancelled?", "now connecting", "dial b"])
    }

    @Test func `a request that was not sent yet is never sent after its cancellation`() {
        var talk = Transcript(["a"])
        talk.start()
        talk.submit(1)
        talk.withdraw(1)
        talk.dialed()
        talk.accepted()
        #expect(
            talk.take() == [
                "dial a", "complete 1 Cancelled", "send connect 0x0 zxid 0x0", "now connected",
            ])
    }

    @Test func `errors say whether the request was sent`() {
        var talk = served()
        talk.submit(1)
        talk.now = 5_000
        talk.lost()
        talk.submit(2)
        talk.lost()
        talk.lost()
        #expect(
            talk.take().filter { $0.hasPrefix("complete") } == [
                "complete 1 ConnectionLoss?", "complete 2 ConnectionLoss",
            ])
    }

    @Test func `a persistent watch is removed with its last watcher`() {
        var talk = served()
        talk.submit(1, .addWatch, watch: .recursive, path: "/r", watcher: 1)
        talk.submit(2, .addWatch, watch: .recursive, path: "/r", watcher: 2)
        talk.reply(1)
        talk.reply(2)
        _ = talk.take()
        talk.endWatch(.recursive, path: "/r", watcher: 1)
        talk.event(3, "/r/a")
        #expect(talk.take() == ["notify dataChanged /r/a [2]"])
        talk.endWatch(.recursive, path: "/r", watcher: 2)
        #expect(talk.take() == ["send 3:remove /r"])
        talk.reply(3, error: .noWatcher)
        #expect(talk.take() == [])
    }

    @Test func `a persistent watch stays if another request has just asked for it`() {
        var talk = served()
        talk.submit(1, .addWatch, watch: .persistent, path: "/p", watcher: 1)
        talk.reply(1)
        talk.submit(2, .addWatch, watch: .persistent, path: "/p", watcher: 2)
        _ = talk.take()
        talk.endWatch(.persistent, path: "/p", watcher: 1)
        talk.reply(2)
        #expect(talk.take() == ["complete 2 ok"])
        talk.event(3, "/p")
        #expect(talk.take() == ["notify dataChanged /p [2]"])
    }

    @Test func `the watch of a cancelled request is removed when its reply comes`() {
        var talk = served()
        talk.submit(1, .addWatch, watch: .persistent, path: "/p", watcher: 1)
        talk.withdraw(1)
        _ = talk.take()
        talk.reply(1)
        #expect(talk.take() == ["send 2:remove /p"])
    }

    @Test func `watchers learn after a reconnect that they may have missed changes`() {
        var talk = served()
        talk.submit(1, .addWatch, watch: .persistent, path: "/p", watcher: 1)
        talk.submit(2, .addWatch, watch: .recursive, path: "/q")
        talk.reply(1)
        talk.reply(2)
        talk.now = 5_000
        talk.lost()
        talk.dialed()
        _ = talk.take()
        talk.accepted()
        #expect(
            talk.take() == [
                "now connected", #"send lasting watches [] ["/p"] ["/q"]"#,
                "notify changesMissed /p [1]",
            ])
    }
}
