import Dispatch
import ServerHosts
import Synchronization
import Testing

/// Counts how many callers have a port at the same moment.
private final class Owners: Sendable {
    let present = Atomic(0)
    let most = Atomic(0)
}

@Test func `only one of many launchers gets a port`() throws {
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

@Test func `no other launcher gets a port while it moves to one address`() throws {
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
