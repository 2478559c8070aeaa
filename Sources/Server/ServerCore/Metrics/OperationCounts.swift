import AviaryRecords
import Tree

// The metrics that Apache ZooKeeper 3.10 adds: the operations that clients asked for, and the TTL
// znodes that came and went.

/// How many operations of each type this server has answered.
///
/// Refused writes do not count. Refused reads do, as in Apache ZooKeeper. Every answer changes one
/// number, so the sums are made when a monitor asks.
@safe
struct OperationCounts {
    /// The metrics, in the order of their names, with the types that each counts.
    private static let metrics: [(name: String, types: [OpCode])] = [
        ("add_watch", [.addWatch]), ("check", [.check]), ("check_watches", [.checkWatches]),
        ("close_session", [.closeSession]),
        ("create", [.create, .create2, .createContainer, .createTTL]),
        ("create_session", [.createSession]), ("delete", [.delete]), ("exists", [.exists]),
        ("get_acl", [.getACL]), ("get_all_children_number", [.getAllChildrenNumber]),
        ("get_children", [.getChildren, .getChildren2]), ("get_data", [.getData]),
        ("get_ephemerals", [.getEphemerals]), ("multi", [.multi]), ("multi_read", [.multiRead]),
        ("ping", [.ping]), ("reconfig", [.reconfig]), ("remove_watches", [.removeWatches]),
        ("set_acl", [.setACL]), ("set_data", [.setData]),
        ("set_watches", [.setWatches, .setWatches2]), ("sync", [.sync]), ("who_am_i", [.whoAmI]),
    ]
    /// The types of requests are numbers from -11 to 107.
    private static let typeMin = -11
    private static let typeCount = 128

    private let counts: UnsafeMutablePointer<Int64>

    init() {
        unsafe counts = .allocate(capacity: OperationCounts.typeCount)
        reset()
    }

    func deallocate() { unsafe counts.deallocate() }

    func reset() { unsafe counts.initialize(repeating: 0, count: OperationCounts.typeCount) }

    @inline(__always)
    func add(_ type: OpCode) {
        let place = Int(type.ordinary.rawValue) - OperationCounts.typeMin
        guard place >= 0, place < OperationCounts.typeCount else { return }
        unsafe counts[place] &+= 1
    }

    private subscript(_ type: OpCode) -> Int64 {
        unsafe counts[Int(type.rawValue) - OperationCounts.typeMin]
    }

    var samples: [MetricSample] {
        let values = OperationCounts.metrics.map { metric in
            (name: metric.name, count: metric.types.reduce(0) { $0 + self[$1] })
        }
        let total = (name: "total", count: values.reduce(0) { $0 + $1.count })
        return (values + [total]).map { MetricSample("op_count_\($0.name)", .counter($0.count)) }
    }
}

extension Replica {
    /// Counts the TTL znodes that a transaction has created and deleted.
    ///
    /// `before`: how many there were before it.
    func measureTimeToLive(
        _ body: TransactionBody, _ result: TransactionResult, before: Int
    ) {
        let created = timeToLiveCreations(body, result)
        let deleted = before + created - tree.timeToLiveCount
        if created > 0 { metrics.add(.ttlNodeCreatedCount, created) }
        if deleted > 0 { metrics.add(.ttlNodeDeletedCount, deleted) }
    }

    private func timeToLiveCreations(_ body: TransactionBody, _ result: TransactionResult) -> Int {
        switch (body, result) {
        case (.create(let create), .created):
            let isValid = (1...OwnerKind.timeToLiveMillisecondsMax).contains(create.timeToLive)
            return create.type == .createTTL && isValid ? 1 : 0
        case (.multi(let bodies), .multi(let results)):
            return zip(bodies, results).reduce(0) { $0 + timeToLiveCreations($1.0, $1.1) }
        default: return 0
        }
    }
}
