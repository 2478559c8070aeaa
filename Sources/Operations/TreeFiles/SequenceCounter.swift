// A parent numbers its sequential children with a counter: the number of children that it ever had.
// No request sets this counter. So a client raises it by creating and deleting a child, many times.

internal import AviaryClient
internal import AviaryJute
package import AviaryRecords

/// The counter of a znode that is too low: new sequential children would repeat earlier numbers.
package struct SequenceCounter: Equatable, Sendable {
    /// The most numbers that are skipped: each takes about 100 bytes in the servers' logs.
    static let distanceMax: Int64 = 10_000_000

    /// The parent.
    package let path: Path
    /// The lowest number that the next sequential child may get.
    package let wanted: Int64
    /// Whether the znode has children with sequence numbers, which new children must follow.
    package let hasNumberedChildren: Bool

    /// What has become of a counter.
    enum Outcome: Equatable, Sendable {
        /// The counter was high enough, or the znode is gone.
        case untouched
        case raised
        /// The counter stays too low, for this reason.
        case low(Int64, reason: String)
    }

    /// Returns the number after the highest sequence number in these names; nil if none has one.
    static func next(after names: some Sequence<ByteString>) -> Int64? {
        names.compactMap { name -> Int64? in
            let digits = name.bytes.suffix(10)
            let range = UInt8(ascii: "0")...UInt8(ascii: "9")
            guard digits.count == 10, digits.allSatisfy(range.contains) else { return nil }
            let number = digits.reduce(0 as Int64) { $0 * 10 + Int64($1 - range.lowerBound) }
            return number < Int32.max ? number + 1 : nil
        }.max()
    }

    /// Returns the counter that the parent of a znode needs; nil if its name has no sequence number.
    static func above(_ path: Path) -> SequenceCounter? {
        guard let parent = path.parent, let wanted = next(after: [ByteString(path.bytes)]) else {
            return nil
        }
        return SequenceCounter(path: parent, wanted: wanted, hasNumberedChildren: true)
    }

    /// Names the first counters of a list, with what happens to them.
    package static func tell(
        _ counters: [SequenceCounter], _ action: String, note: (String) -> Void
    ) {
        for counter in counters.prefix(20) {
            note("The sequence counter of \(counter.path) \(action) to \(counter.wanted)")
        }
        if counters.count > 20 { note("and \(counters.count - 20) more") }
    }
}

extension Stat {
    /// The number that the next sequential child gets.
    ///
    /// Clients see `cversion` as the number of creations and deletions together.
    var nextSequenceNumber: Int64 { Int64(UInt32(bitPattern: cversion &+ numChildren) / 2) }
}

extension ZnodeRequests {
    /// What no client can bring back.
    package static let noteOnNewStats =
        "Versions, times and zxids are new: a created znode begins with version 0. Check programs "
        + "that compare them with earlier ones"

    /// Raises counters, tells `note` what has become of them, and returns those that stay too low.
    package func raise(
        _ counters: [SequenceCounter], note: (String) -> Void
    ) async throws -> [SequenceCounter] {
        var outcomes: [SequenceCounter.Outcome] = []
        for start in stride(from: 0, to: counters.count, by: ZnodeRequests.countAtOnce) {
            let part = Array(counters[start...].prefix(ZnodeRequests.countAtOnce))
            outcomes += try await ZnodeRequests.atOnce(part) { try await raise($0) }
        }
        var raised: [SequenceCounter] = []
        var low: [SequenceCounter] = []
        for (counter, outcome) in zip(counters, outcomes) {
            if outcome == .raised { raised.append(counter) }
            guard case .low(let present, let reason) = outcome else { continue }
            low.append(counter)
            note(
                "Warning: the sequence counter of \(counter.path) stays at \(present) instead of "
                    + "\(counter.wanted): \(reason). New sequential znodes there get lower numbers "
                    + "than earlier ones")
        }
        SequenceCounter.tell(raised, "was raised", note: note)
        return low
    }

    private func raise(_ counter: SequenceCounter) async throws -> SequenceCounter.Outcome {
        let name = "aviary-" + String(UInt32.random(in: .min ... .max), radix: 16)
        let child = counter.path.appending(ByteString(Array(name.utf8)))
        // A request stays far below the usual limit of a server.
        let pairsMax = Int64(max(1, 65_536 / (2 * child.bytes.count + 100)))
        var former: Int64?
        var attempts = 1
        while let stat = try await repeating({ try await client.exists(counter.path) }) {
            let present = stat.nextSequenceNumber
            guard present < counter.wanted else { return former == nil ? .untouched : .raised }
            guard counter.wanted - present <= SequenceCounter.distanceMax else {
                return .low(present, reason: "so many numbers cannot be skipped")
            }
            attempts = former == present ? attempts + 1 : 1
            guard attempts <= ZnodeRequests.attemptsMax else {
                return .low(present, reason: "the servers do not raise it")
            }
            former = present
            // No other client sees the child: it ends in the transaction in which it begins.
            let pair: [MultiOperation] = [.create(child), .delete(child)]
            let count = Int(min(counter.wanted - present, pairsMax))
            do throws(ZooKeeperError) {
                try await client.multi(Array(repeatElement(pair, count: count).joined()))
            } catch {
                switch error.code {
                case .connectionLoss, .noNode: continue
                case .noAuth:
                    return .low(present, reason: "its ACL forbids creating or deleting a child")
                case .quotaExceeded: return .low(present, reason: "its quota allows no new child")
                default: throw error
                }
            }
        }
        return .untouched
    }
}
