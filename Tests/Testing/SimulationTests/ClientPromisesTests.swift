import AviaryRecords
import Testing

@testable import Simulation

/// Checks that `ClientPromises` detects contradictions in the answers to clients.
struct ClientPromisesTests {
    private let promises = ClientPromises()

    private func complaint(_ body: (_ fail: (String) -> Void) -> Void) -> String? {
        var first: String?
        body { first = first ?? $0 }
        return first
    }

    @Test func `if a request of a connection is lost, all later ones are lost too`() {
        for name in ["/a", "/b", "/c"] { promises.sent(Path(name), over: 1, in: 1, of: 0) }
        promises.sent("/d", over: 2, in: 1, of: 0)
        promises.sent("/e", over: 1, in: 1, of: 1)
        func end(_ found: [Path: Zxid]) -> String? {
            complaint { promises.checkEnd(found, $0) }
        }
        #expect(end(["/a": Zxid(1), "/b": Zxid(2), "/d": Zxid(4), "/e": Zxid(1)]) == nil)
        #expect(end(["/d": Zxid(1)]) == nil)
        #expect(end([:]) == nil)
        #expect(
            end(["/a": Zxid(1), "/c": Zxid(3)])
                == "/c exists without /b, which was requested first")
        promises.refused("/b")
        #expect(end(["/a": Zxid(1), "/c": Zxid(3)]) == nil)
    }

    @Test func `requests of a session keep their order on all its connections`() {
        promises.sent("/a", over: 1, in: 1, of: 0)
        promises.sent("/b", over: 2, in: 1, of: 0)
        promises.sent("/c", over: 3, in: 2, of: 0)
        let found: [Path: Zxid] = ["/a": Zxid(3), "/b": Zxid(5), "/c": Zxid(4)]
        #expect(complaint { promises.checkEnd(found, $0) } == nil)
        #expect(
            complaint { promises.checkEnd(["/a": Zxid(3), "/b": Zxid(2)], $0) }
                == "/b is from 0x2, but /a, which was requested first, from 0x3")
    }

    @Test func `a write is rejected for its version only if there is a newer one`() {
        func saw(_ version: Int32, _ zxid: Int64) {
            promises.saw("/r", version: version, of: Zxid(zxid), with: [], 0) { _ in }
        }
        promises.refused("/r", version: 1, by: Zxid(7))
        saw(1, 4)
        #expect(
            complaint { promises.checkEnd([:], $0) }
                == "a write of /r was rejected at 0x7, but version 1 was current")
        saw(3, 9)
        #expect(complaint { promises.checkEnd([:], $0) } == nil)
        saw(2, 8)
        #expect(complaint { promises.checkEnd([:], $0) } != nil)
    }

    @Test func `a version has one write and the same data for all clients`() {
        func saw(_ version: Int32, _ zxid: Int64, _ data: [UInt8]) -> String? {
            complaint { promises.saw("/r", version: version, of: Zxid(zxid), with: data, 0, $0) }
        }
        #expect(saw(1, 5, [1]) == nil)
        #expect(saw(1, 5, [1]) == nil)
        #expect(saw(2, 6, []) == nil)
        #expect(saw(1, 7, [1]) == "client 0 sees version 1 of /r from 0x7, others from 0x5")
        #expect(saw(1, 5, [2]) == "client 0 reads different data in version 1 of /r")
    }

    @Test func `deleted znodes stay deleted, and multis are complete or have no effect`() {
        promises.deleted("/p")
        promises.sent("/one", "/other")
        promises.sent(forbidden: "/never")
        #expect(
            complaint { promises.checkEnd(["/p": Zxid(1)], $0) } == "/p exists, but was deleted")
        #expect(complaint { promises.checkMultis(["/one", "/other"], $0) } == nil)
        #expect(complaint { promises.checkMultis(["/one"], $0) } != nil)
        #expect(complaint { promises.checkMultis(["/never"], $0) } != nil)
        #expect(complaint { promises.checkEnd(["/one": Zxid(1)], $0) } != nil)
    }

    @Test func `a write gets a higher zxid than writes that were complete before`() {
        #expect(complaint { promises.wrote(Zxid(4), after: .zero, 0, $0) } == nil)
        #expect(complaint { promises.wrote(Zxid(3), after: Zxid(4), 1, $0) } != nil)
    }
}
