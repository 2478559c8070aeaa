import AviaryRecipeMachines
import AviaryRecords

/// What recipes promise to all their users together, checked from outside.
final class RecipePromises {
    /// A lock that a guest has got.
    final class Lease {
        let guest: Int
        /// The lock or the election.
        let folder: Path
        let token: Zxid
        let isShared: Bool
        var trustedUntil: Int64
        var hasEnded = false

        init(guest: Int, folder: Path, token: Zxid, isShared: Bool, trustedUntil: Int64) {
            self.guest = guest
            self.folder = folder
            self.token = token
            self.isShared = isShared
            self.trustedUntil = trustedUntil
        }

        /// Whether the guest believes that it holds the lock.
        func isHeld(_ now: Int64) -> Bool { !hasEnded && now < trustedUntil }
    }

    typealias Fail = (String) -> Void

    private var leases: [Path: [Lease]] = [:]
    /// The greatest token that the resource behind each lock has accepted.
    private var accepted: [Path: Zxid] = [:]
    private(set) var refusedCount = 0
    /// The confirmed and the uncertain additions to the counter.
    private var sums: Set<Int64> = []
    private var uncertainSums = 0
    private var put: Set<UInt32> = []
    private var maybePut: Set<UInt32> = []
    private var taken: Set<UInt32> = []
    private var uncertainTakes = 0
    private var entered: [Int: Set<Int>] = [:]
    let gate = GatePromises()
    let value = ValuePromises()

    // MARK: Locks

    /// A guest has got the lock: no client that excludes it may believe to have it too.
    func held(_ lease: Lease, now: Int64, _ fail: Fail) {
        for other in leases[lease.folder] ?? [] where !(other.isShared && lease.isShared) {
            if other.token >= lease.token {
                fail("guest \(lease.guest) gets the lock with \(lease.token) after \(other.token)")
            }
            if other.isHeld(now) {
                fail("guest \(lease.guest) gets the lock that guest \(other.guest) holds")
            }
        }
        leases[lease.folder, default: []].append(lease)
    }

    /// A write reaches the protected resource, which checks the token.
    func write(_ lease: Lease, isLate: Bool, now: Int64, _ fail: Fail) {
        guard !lease.isShared else { return }
        let newest = accepted[lease.folder] ?? .zero
        if lease.token >= newest {
            accepted[lease.folder] = lease.token
        } else if isLate {
            refusedCount += 1
        } else {
            fail("the resource refuses the holder's token \(lease.token) after \(newest)")
        }
    }

    // MARK: Counter and queue

    func added(_ sum: Int64?, _ fail: Fail) {
        guard let sum else {
            uncertainSums += 1
            return
        }
        if !sums.insert(sum).inserted { fail("two guests have counted to \(sum)") }
    }

    func put(_ item: UInt32, isCertain: Bool) {
        if isCertain { put.insert(item) } else { maybePut.insert(item) }
    }

    func took(_ bytes: [UInt8]?, _ fail: Fail) {
        guard let bytes else {
            uncertainTakes += 1
            return
        }
        let item = Self.number(bytes)
        if !taken.insert(item).inserted { fail("item \(item) of the queue was taken twice") }
    }

    static func bytes(_ item: UInt32) -> [UInt8] {
        (0..<4).map { UInt8(truncatingIfNeeded: item >> (8 * $0)) }
    }

    static func number(_ bytes: [UInt8]) -> UInt32 {
        bytes.reversed().reduce(0) { $0 << 8 | UInt32($1) }
    }

    // MARK: Barriers

    func enters(_ guest: Int, round: Int) { entered[round, default: []].insert(guest) }

    func passed(_ guest: Int, round: Int, countMin: Int, _ fail: Fail) {
        let count = entered[round, default: []].count
        if count < countMin { fail("guest \(guest) passes a barrier with \(count) members") }
    }

    /// Returns the rounds in which guests have met, the first one first, and forgets them.
    func takeRounds() -> [Int] {
        defer { entered = [:] }
        return entered.keys.sorted()
    }

    // MARK: The end

    /// Checks what is left when all recipes have ended.
    func checkEnd(_ znodes: [Path: CachedZnode], _ fail: Fail) {
        func names(_ folder: Path) -> [Path] { znodes.keys.filter { $0.parent == folder }.sorted() }
        for folder in [RecipeGuests.lock, RecipeGuests.election] {
            if let left = names(folder).first { fail("\(left) was left behind") }
        }
        for path in znodes.keys.sorted()
        where path.parent?.description.hasSuffix(".receipts") == true {
            fail("\(path) was left behind")
        }
        let counter = znodes[RecipeGuests.counter].flatMap { CounterFormat.long.number($0.data) }
        let total = Int(counter ?? 0)
        if !(sums.count...sums.count + uncertainSums).contains(total) {
            fail(
                "the counter is \(total) after \(sums.count) additions, \(uncertainSums) uncertain")
        }
        let rest = Set(names(RecipeGuests.queue).compactMap { znodes[$0]?.data }.map(Self.number))
        let lost = put.subtracting(taken).subtracting(rest)
        if lost.count > uncertainTakes { fail("the queue has lost \(lost.sorted().prefix(5))") }
        let strange = taken.union(rest).subtracting(put).subtracting(maybePut)
        if !strange.isEmpty { fail("no client put \(strange.sorted().prefix(5)) into the queue") }
        let twice = taken.intersection(rest)
        if !twice.isEmpty { fail("\(twice.sorted().prefix(5)) were taken and are still there") }
        gate.checkEnd(isClosed: znodes[RecipeGuests.gate] != nil, fail)
        value.checkEnd(znodes[RecipeGuests.value], fail)
    }
}
