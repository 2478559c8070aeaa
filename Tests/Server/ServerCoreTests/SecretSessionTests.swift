import AviaryRecords
import Testing

@testable import ServerCore

/// The sessions of the clients that a new secret disconnects.
struct SecretSessionTests {
    @Test(arguments: [0, 30_000] as [Int32])
    func `a session and its former password last longer by the time for a search`(_ search: Int32)
        throws
    {
        let server = try StandaloneServer()
        let client = try server.client()
        let timeout = Int64(try #require(server.replica.sessions.timeouts[client.session]))
        var state = SecretState()
        state.want(try .named("a"))
        state.advance(to: .required)
        server.replica.allowSearch(milliseconds: search)
        server.replica.adopt(state, server.moment)
        server.perform()
        #expect(client.isClosed)
        func isKept() -> Bool { server.replica.sessions.timeouts[client.session] != nil }
        server.pass(timeout + Int64(search) - 1000)
        #expect(isKept() && !server.replica.haveFormerPasswordsExpired(server.moment))
        server.pass(timeout + 1000)
        #expect(!isKept() && server.replica.haveFormerPasswordsExpired(server.moment))
    }
}
