import AviaryRecords
import Testing

@testable import EnsemblePlan

// Where the clients of a restarting server should go.

@Test func `clients avoid later servers only if another one serves them`() {
    var view = running(members([1, 2, 3]), leader: 3)
    for index in view.servers.indices {
        view.servers[index].isCurrent = false
        view.servers[index].steersClients = true
    }
    #expect(view.serversToAvoid(whileRestarting: ServerID(1)) == [])
    view.servers[0].isCurrent = true
    #expect(view.serversToAvoid(whileRestarting: ServerID(2)) == [ServerID(3)])
    view.servers[0].isSynced = false
    #expect(view.serversToAvoid(whileRestarting: ServerID(2)) == [])
}
