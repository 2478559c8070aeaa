import AviaryJute
import AviaryRecords
import ServerCore

// Checks watches. Each watch fires once, only for its znode, and before the client sees the change.
// This must also hold after the session has moved to another server.

extension EnsembleSimulation {
    /// Returns a znode that the client already watches, or one that another client may create soon.
    func somethingToCome(_ number: Int) -> Path {
        if random.chance(1, in: 2), let path = clients[number].watches.creations.min() {
            return path
        }
        let other = random.below(4)
        let count = clients[other].operationCount + random.number(1...4)
        return Path("/c\(other)-\(count)")
    }

    /// Sets the watches of a session again after a reconnect, before all other requests.
    func moveWatches(_ number: Int) {
        if !clients[number].watches.isEmpty { send(number, .setWatches) }
    }

    /// Handles the event of a watch, and removes the watch.
    func receivedNotification(_ number: Int, _ body: [UInt8]) {
        var reader = JuteReader(body.rawSpan)
        guard let event = try? WatcherEvent(from: &reader) else {
            return fail("client \(number) gets an invalid notification")
        }
        let wasWatched =
            switch event.type {
            case 1: clients[number].watches.creations.remove(event.path) != nil
            case 3: clients[number].watches.changes.removeValue(forKey: event.path) != nil
            case 4: event.path == .root && clients[number].watches.children != nil
            default: false
            }
        if event.type == 4 { clients[number].watches.children = nil }
        count("notified of \(event.type)")
        if !wasWatched {
            fail("client \(number) gets \(event.type) for \(event.path), which it does not watch")
        }
    }

    /// Records the watch that a request has set, and checks that no earlier event is missing.
    func checkWatches(
        _ number: Int, _ request: SimulatedClient.Pending, _ error: ErrorCode, _ body: [UInt8]
    ) {
        switch request.operation {
        case .await(let path):
            if error == .ok { found(number, path) }
            if error == .noNode { clients[number].watches.creations.insert(path) }
        case .watchChildren:
            guard error == .ok, let names = EnsembleSimulation.children(in: body) else { return }
            let count = Int32(names.count)
            if count != clients[number].watches.children ?? count { changedChildren(number) }
            clients[number].watches.children = count
            promises.checkMultis(Set(names.map(Path.root.appending)), fail)
        case .create(let path), .createEphemeral(let path), .createForNow(let path):
            guard error == .ok else { return }
            found(number, path)
            // A `createIfNotExists` of a register also succeeds without a change.
            if request.extended != [.createIfNotExists] { changedChildren(number) }
        case .createNumbered, .createTwo, .delete: if error == .ok { changedChildren(number) }
        case .setWatches:
            count("watches moved")
            if error != .ok { fail("client \(number) cannot set its watches: \(error.rawValue)") }
        default: break
        }
    }

    private func found(_ number: Int, _ path: Path) {
        if clients[number].watches.creations.contains(path) {
            fail("client \(number) finds \(path) before the event of its creation")
        }
    }

    private func changedChildren(_ number: Int) {
        if clients[number].watches.children != nil {
            fail("client \(number) sees changed children before the event of its watch")
        }
    }
}
