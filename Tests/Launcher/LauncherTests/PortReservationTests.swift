import Dispatch
import ServerHosts
import Synchronization
import SystemCalls
import Testing

/// Counts how many callers have a port at the same moment.
private final class Owners: Sendable {
    let present = Atomic(0)
    let most = Atomic(0)
}

@Test(.enabled(if: OwnMachine.isLinux, "only Linux reserves a port that does not listen"))
func `only one of many launchers gets a port`() throws {
    let first = try #require(PortReservation.take(14_000, isLoopback: true, orAny: true))
    let port = first.port
    first.close()
    let owners = Owners()
    DispatchQueue.concurrentPerform(iterations: 4) { _ in
        for _ in 0..<1_000 {
            guard let own = PortReservation.take(port, isLoopback: true, orAny: false) else {
                continue
            }
            let present = owners.present.add(1, ordering: .sequentiallyConsistent).newValue
            owners.most.max(present, ordering: .sequentiallyConsistent)
            owners.present.subtract(1, ordering: .sequentiallyConsistent)
            own.close()
        }
    }
    #expect(owners.most.load(ordering: .sequentiallyConsistent) == 1)
}

@Test(.enabled(if: OwnMachine.isLinux, "only Linux reserves a port that does not listen"))
func `no other launcher gets a port while it moves to one address`() throws {
    let reservation = try #require(PortReservation.take(15_000, isLoopback: false, orAny: true))
    defer { reservation.close() }
    let isMoved = Atomic(false)
    let thefts = Atomic(0)
    DispatchQueue.concurrentPerform(iterations: 3) { worker in
        guard worker > 0 else {
            // Each address in turn: the next move begins at a socket that an earlier one made.
            for turn in 0..<2_000 {
                do { try reservation.move(to: turn % 2 == 0 ? "127.0.0.1" : "0.0.0.0") } catch {
                    break
                }
            }
            return isMoved.store(true, ordering: .sequentiallyConsistent)
        }
        while !isMoved.load(ordering: .sequentiallyConsistent) {
            guard
                let other = PortReservation.take(
                    reservation.port, isLoopback: worker == 1, orAny: false)
            else { continue }
            thefts.add(1, ordering: .sequentiallyConsistent)
            other.close()
        }
    }
    #expect(thefts.load(ordering: .sequentiallyConsistent) == 0)
    try reservation.move(to: "127.0.0.1")
}

@Test func `a port is taken if another server listens there at all addresses`() throws {
    let address = NetworkAddress(isLoopback: false, port: 0)
    let other = try StreamSocket.open(for: address)
    defer { Descriptor.close(other) }
    StreamSocket.set(.reuseAddress, true, on: other)
    try StreamSocket.bind(other, to: address)
    try StreamSocket.listen(other, backlog: 8)
    let port = StreamSocket.port(of: other)
    #expect(PortReservation.take(port, isLoopback: true, orAny: false) == nil)
}
