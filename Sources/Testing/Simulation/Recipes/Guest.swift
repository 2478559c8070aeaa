import AviaryJute
import AviaryRecipeMachines
import AviaryRecords

/// A client that uses recipes: it takes locks, leads, counts, queues, and meets others at barriers.
///
/// Its process stops now and then, and its session expires. Then it begins a new one.
final class Guest {
    private enum Job {
        case none
        /// The guest waits for a lock or holds it; it leaves at a certain time.
        case contest(RunningRecipe<ContenderMachine>, leaveAt: Int64)
        case procedure
    }

    let number: Int
    private(set) var session: GuestSession
    unowned let ensemble: EnsembleSimulation
    let promises: RecipePromises
    var random: SeededGenerator
    private var job = Job.none
    private(set) var jobCount = 0
    private var lease: RecipePromises.Lease?
    /// The number of the job that queues for a lock; 0 after the guest has given it up.
    private var contest = 0
    /// Writes of earlier holders that reach the resource late.
    private var lateWrites: [(lease: RecipePromises.Lease, time: Int64)] = []
    private var stoppedUntil: Int64 = 0
    private var unheard: [(SimulatedNetwork.Event, SimulatedNetwork.End)] = []
    /// The barriers that the guest has passed and must still leave.
    private var barriers: [(folder: Path, id: String)] = []
    /// The last entry into a barrier, which cleans up for some time after a failure.
    private var entry: (any GuestRecipe)?
    private var hasObservers = false
    private(set) var isPresent = false
    /// Whether the guest also waits at a gate, replaces a value, and copies a part of the tree.
    ///
    /// It does so in runs with an even seed.
    let hasSettings: Bool
    /// When the guest opens the gate that it has closed.
    var opensGateAt: Int64?
    /// The newest copy of the settings; empty before it is complete.
    var settings: [Path: CachedZnode] = [:]

    init(
        _ number: Int, _ ensemble: EnsembleSimulation, _ promises: RecipePromises,
        random: SeededGenerator
    ) {
        self.number = number
        self.ensemble = ensemble
        self.promises = promises
        self.random = random
        self.hasSettings = ensemble.seed.isMultiple(of: 2)
        self.session = GuestSession(host: RecipeGuests.firstHost + number)
    }

    private var now: Int64 { ensemble.now / 1000 }

    /// Whether an overload refuses some requests of the guest; those of its caches are spared.
    private var isThrottled: Bool { ensemble.seed.isMultiple(of: 3) }

    /// Whether the guest has ended all its work, and shows that it is there.
    var isIdle: Bool {
        guard case .none = job, barriers.isEmpty, opensGateAt == nil else { return false }
        return isPresent && !session.hasExpired && session.isIdle(apartFrom: hasSettings ? 3 : 2)
    }

    func received(_ event: SimulatedNetwork.Event, at end: SimulatedNetwork.End) {
        if stoppedUntil > now { return unheard.append((event, end)) }
        session.received(event, at: end, ensemble)
    }

    /// Lets the guest act, and returns when it wants to act again, in microseconds.
    func act() -> Int64 {
        if !ensemble.isCalm, random.chance(1, in: 300) {
            ensemble.count("guest paused")
            stoppedUntil = now + random.number(50...4000)
        }
        if stoppedUntil > now { return stoppedUntil * 1000 }
        for (event, end) in unheard { session.received(event, at: end, ensemble) }
        unheard = []
        // A request without a reply may have been performed or not.
        if !ensemble.isCalm, session.isWaiting, random.chance(1, in: 30) {
            session.hangUp(ensemble)
        }
        session.tick(ensemble, target: random.below(ensemble.servers.count))
        if session.hasExpired {
            session = GuestSession(host: session.host)
            hasObservers = false
        }
        if !hasObservers { observe() }
        useLease()
        work()
        return ensemble.now + random.number(2000...20_000)
    }

    // MARK: Recipes that run as long as the session

    private func observe() {
        hasObservers = true
        isPresent = false
        let member = RecipeGuests.group.appending(ByteString("g\(number)"))
        let presence = PresenceMachine(path: member, data: [], acl: ACL.open)
        let session = session
        session.add(
            RunningRecipe(presence) { [unowned self] report in
                if session === self.session { isPresent = report == .present }
            }, isThrottled: isThrottled, ensemble)
        var seen = Zxid.zero
        let value = CacheMachine(top: RecipeGuests.counter, depthMax: 0)
        session.add(
            RunningRecipe(value) { [unowned self] report in
                guard case .settled(let znodes) = report else { return }
                let zxid = znodes[RecipeGuests.counter]?.stat.mzxid ?? .zero
                if zxid < seen { ensemble.fail("guest \(number) sees \(zxid) after \(seen)") }
                seen = zxid
                ensemble.count("guest saw a change")
            }, ensemble)
        if hasSettings { copySettings() }
    }

    // MARK: Locks and elections

    private func contend(_ folder: Path, _ marker: ContenderMarker) {
        jobCount += 1
        let limit = [nil, nil, 0, 300][random.below(4)] as Int64?
        let machine = ContenderMachine(
            ContenderMachine.Settings(
                folder: folder, marker: marker, id: "\(number)-\(jobCount)", data: [],
                acl: ACL.open, limit: limit))
        let longest: Int64 = random.chance(1, in: 5) ? 3000 : 300
        let patience = random.number(1...longest)
        let contest = jobCount
        self.contest = contest
        let recipe = RunningRecipe(machine) { [unowned self] report in
            guard contest == self.contest else { return }
            switch report {
            case .held(_, let token, let time):
                let lease = RecipePromises.Lease(
                    guest: number, folder: folder, token: token, isShared: marker.isShared,
                    trustedUntil: time)
                promises.held(lease, now: now, ensemble.fail)
                self.lease = lease
                ensemble.count("guest got a lock")
            case .prolonged(let time): lease?.trustedUntil = time
            case .ended(let reason):
                if lease != nil { ensemble.count("guest lost a lock") }
                if reason == .timedOut { ensemble.count("guest waited in vain") }
                endContest()
            case .left: endContest()
            }
        }
        job = .contest(recipe, leaveAt: now + patience)
        session.add(recipe, isThrottled: isThrottled, ensemble)
    }

    private func endContest() {
        lease?.hasEnded = true
        lease = nil
        job = .none
    }

    /// Writes to the resource that the lock protects, at once or late.
    private func useLease() {
        for write in lateWrites where write.time <= now {
            promises.write(write.lease, isLate: true, now: now, ensemble.fail)
        }
        lateWrites.removeAll { $0.time <= now }
        guard let lease, lease.isHeld(now) else { return }
        if random.chance(1, in: 3) {
            promises.write(lease, isLate: false, now: now, ensemble.fail)
        }
        if random.chance(1, in: 10) { lateWrites.append((lease, now + random.number(1...3000))) }
    }

    // MARK: Work

    private func work() {
        switch job {
        case .procedure: return
        case .contest(let recipe, let leaveAt):
            guard now >= leaveAt || ensemble.isCalm else { return }
            recipe.tell(.leave)
            // A contender without a lock leaves the queue by itself.
            if lease == nil {
                contest = 0
                return job = .none
            }
            lease?.hasEnded = true
            job = .contest(recipe, leaveAt: .max)
        case .none:
            if let barrier = barriers.popLast() {
                let steps = LeaveProcedure(folder: barrier.folder, id: barrier.id)
                perform(steps, at: barrier.folder, limit: 800) { _, _ in }
            } else if hasSettings, goOnAtGate() {
                return
            } else if !ensemble.isCalm, random.chance(1, in: 2) {
                begin()
            }
        }
    }

    private func begin() {
        if hasSettings, random.chance(1, in: 3) { return beginWithSettings() }
        let writers: [ContenderMarker] = [.mutex, .write, .kazooLock]
        switch random.below(12) {
        case 0...3: contend(RecipeGuests.lock, writers[random.below(3)])
        case 4...5: contend(RecipeGuests.lock, random.chance(1, in: 2) ? .read : .kazooRead)
        case 6: contend(RecipeGuests.election, .latch)
        case 7...8: add()
        case 9: put()
        case 10: take()
        default: meet()
        }
    }

    @discardableResult
    func perform<Steps: Procedure>(
        _ steps: Steps, at path: Path, limit: Int64? = nil,
        then: @escaping (Steps.Outcome?, RecipeEnd?) -> Void
    ) -> any GuestRecipe {
        jobCount += 1
        job = .procedure
        let id = "\(number)-\(jobCount)"
        let machine = ProcedureMachine(steps, path: path, id: id, limit: limit)
        let recipe = RunningRecipe(machine) { [unowned self] report in
            job = .none
            switch report {
            case .done(let outcome): then(outcome, nil)
            case .ended(let reason):
                ensemble.count("guest: \(reason)")
                then(nil, reason)
            }
        }
        session.add(recipe, isThrottled: isThrottled, ensemble)
        return recipe
    }

    private func add() {
        let steps = CounterProcedure(
            path: RecipeGuests.counter, format: .long, amount: 1, acl: ACL.open)
        perform(steps, at: RecipeGuests.counter) { [unowned self] sum, reason in
            if sum != nil || reason == .uncertain { promises.added(sum, ensemble.fail) }
            ensemble.count("guest counted")
        }
    }

    private func put() {
        let item = UInt32(number * 1_000_000 + jobCount)
        let steps = PutProcedure(
            folder: RecipeGuests.queue, prefix: "qn-", data: RecipePromises.bytes(item),
            acl: ACL.open)
        perform(steps, at: RecipeGuests.queue) { [unowned self] done, reason in
            if done != nil || reason == .uncertain { promises.put(item, isCertain: done != nil) }
        }
    }

    private func take() {
        let steps = TakeProcedure(folder: RecipeGuests.queue, prefix: "qn-", acl: ACL.open)
        perform(steps, at: RecipeGuests.queue, limit: 300) { [unowned self] item, reason in
            if item != nil || reason == .uncertain { promises.took(item, ensemble.fail) }
            if item != nil { ensemble.count("guest took an item") }
        }
    }

    private static func barrier(_ round: Int) -> Path { Path("/guests/barrier-\(round)") }

    /// Enters a barrier alone after all others have left it, or have failed there.
    func knock(_ round: Int) {
        let folder = Self.barrier(round)
        let steps = EnterProcedure(
            folder: folder, id: "\(number)-last", countMin: 2, data: [], acl: ACL.open)
        perform(steps, at: folder, limit: 10) { [unowned self] done, _ in
            if done != nil { ensemble.fail("guest \(number) passes \(folder) alone") }
        }
    }

    /// Enters and leaves a barrier with other guests that do the same within two seconds.
    private func meet() {
        // As a `DoubleBarrier` does, the guest waits for the cleanup. Else it could meet itself.
        guard entry?.isFinished ?? true else { return }
        let round = Int(now / 2000)
        let folder = Self.barrier(round)
        jobCount += 1
        let id = "\(number)-\(jobCount)"
        promises.enters(number, round: round)
        let steps = EnterProcedure(folder: folder, id: id, countMin: 2, data: [], acl: ACL.open)
        entry = perform(steps, at: folder, limit: 800) { [unowned self] done, _ in
            guard done != nil else { return }
            ensemble.count("guest passed a barrier")
            promises.passed(number, round: round, countMin: 2, ensemble.fail)
            barriers.append((folder, id))
        }
    }
}
