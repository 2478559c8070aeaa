import AviaryRecords

/// Checks the answers to all clients together.
///
/// The order of writes must match real time and the versions of znodes. The server must assign each
/// numbered name only once, and perform a multi completely or not at all.
final class ClientPromises {
    typealias Fail = (String) -> Void

    /// The newest write whose reply any client has received.
    private(set) var lastWrite = Zxid.zero
    /// The write that created each version of a znode, with its data.
    private var versions: [Path: [Int32: (zxid: Zxid, data: [UInt8])]] = [:]
    /// The creations that each session of each client has requested, in their order.
    private var orders: [Session: [Creation]] = [:]
    /// The znodes whose creation the server rejected.
    private var refusals: Set<Path> = []
    /// Changes that were rejected because of another version, with the zxids of the rejections.
    private var unequal: [(path: Path, version: Int32, zxid: Zxid)] = []
    /// Znodes that were deleted and are never created again.
    private var gone: Set<Path> = []

    private struct Session: Hashable, Comparable {
        var client: Int
        var number: Int

        static func < (one: Session, other: Session) -> Bool {
            (one.client, one.number) < (other.client, other.number)
        }
    }

    private struct Creation {
        var path: Path
        /// The number of the connection that sent the request.
        var connection: Int
        /// The epoch in which the session got its next connection.
        var lastEpoch: Epoch?
    }

    /// Names with a number that the server has assigned.
    private var numbered: Set<Path> = []
    /// Pairs of znodes that one multi creates.
    private(set) var together: [(one: Path, other: Path)] = []
    /// Znodes that only a failing multi would create.
    private(set) var forbidden: Set<Path> = []

    /// Checks the zxid of a successful write.
    ///
    /// `before` was the newest write when the request was sent.
    func wrote(_ zxid: Zxid, after before: Zxid, _ number: Int, _ fail: Fail) {
        if zxid <= before {
            fail("client \(number) wrote \(zxid), but \(before) was complete before the request")
        }
        lastWrite = max(lastWrite, zxid)
    }

    /// Checks a version of a znode that a client has read or written.
    func saw(
        _ path: Path, version: Int32, of zxid: Zxid, with data: [UInt8], _ number: Int,
        _ fail: Fail
    ) {
        guard let known = versions[path]?[version] else {
            versions[path, default: [:]][version] = (zxid, data)
            return
        }
        if known.zxid != zxid {
            fail(
                "client \(number) sees version \(version) of \(path) from \(zxid), others from"
                    + " \(known.zxid)")
        }
        if known.data != data {
            fail("client \(number) reads different data in version \(version) of \(path)")
        }
    }

    /// Records the request to create a znode with a unique name.
    func sent(_ path: Path, over connection: Int, in session: Int, of client: Int) {
        orders[Session(client: client, number: session), default: []].append(
            Creation(path: path, connection: connection))
    }

    /// Records a new connection of a session: no later leader may perform the requests of former ones.
    func reconnected(_ session: Int, of client: Int, in epoch: Epoch) {
        let key = Session(client: client, number: session)
        for index in (orders[key] ?? []).indices where orders[key]?[index].lastEpoch == nil {
            orders[key]?[index].lastEpoch = epoch
        }
    }

    /// Records that the server rejected the creation of a znode.
    func refused(_ path: Path) { refusals.insert(path) }

    /// Records that a write was rejected because `version`, which the client had seen, was not
    /// current.
    func refused(_ path: Path, version: Int32, by zxid: Zxid) {
        unequal.append((path, version, zxid))
    }

    /// Records the deletion of a znode that is never created again.
    func deleted(_ path: Path) { gone.insert(path) }

    /// Checks that a numbered name is new.
    func named(_ path: Path, _ number: Int, _ fail: Fail) {
        if !numbered.insert(path).inserted { fail("client \(number) gets \(path) a second time") }
    }

    /// Records a multi that creates two znodes.
    func sent(_ one: Path, _ other: Path) { together.append((one, other)) }

    /// Records a znode that only a failing multi would create.
    func sent(forbidden path: Path) { forbidden.insert(path) }

    /// Checks at any time that multis were performed completely or not at all.
    func checkMultis(_ names: Set<Path>, _ fail: Fail) {
        for (one, other) in together where names.contains(one) != names.contains(other) {
            fail("of \(one) and \(other) from one multi, only one exists")
        }
        if let path = forbidden.intersection(names).min() {
            fail("\(path) exists, but its multi has failed")
        }
    }

    /// Checks the final znodes and the writes that last changed them.
    ///
    /// At this time all clients together have seen the last version of each shared znode.
    func checkEnd(_ found: [Path: Zxid], _ fail: Fail) {
        checkMultis(Set(found.keys), fail)
        if let path = gone.filter({ found[$0] != nil }).min() {
            fail("\(path) exists, but was deleted")
        }
        for (_, creations) in orders.sorted(by: { $0.key < $1.key }) {
            checkOrder(creations, found, fail)
        }
        for (path, version, zxid) in unequal {
            // Clients may have missed the next version, but they have seen the last one.
            let next = versions[path]?[version + 1]?.zxid
            let isLast = versions[path]?.keys.max() ?? version <= version
            guard isLast || next ?? .zero > zxid else { continue }
            fail("a write of \(path) was rejected at \(zxid), but version \(version) was current")
        }
    }

    /// Checks that the creations of a session are performed in their order.
    ///
    /// If a request of a connection was lost, no later request of this connection may be performed.
    private func checkOrder(_ creations: [Creation], _ found: [Path: Zxid], _ fail: Fail) {
        var last: (path: Path, zxid: Zxid)?
        var missing: Creation?
        for creation in creations where !refusals.contains(creation.path) {
            guard let zxid = found[creation.path] else {
                missing = creation
                continue
            }
            if let missing, missing.connection == creation.connection {
                fail("\(creation.path) exists without \(missing.path), which was requested first")
            }
            if let epoch = creation.lastEpoch, zxid.epoch > epoch {
                fail(
                    "\(creation.path) is from \(zxid), but its connection was left in epoch \(epoch)"
                )
            }
            if let last, zxid <= last.zxid {
                fail(
                    "\(creation.path) is from \(zxid), but \(last.path), which was requested first,"
                        + " from \(last.zxid)")
            }
            last = (creation.path, zxid)
        }
    }
}
