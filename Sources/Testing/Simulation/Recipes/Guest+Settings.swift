import AviaryJute
import AviaryRecipeMachines
import AviaryRecords

// Guests that wait at a gate, replace a value that they have seen, and keep a copy of the tree.

extension Guest {
    private var now: Int64 { ensemble.now / 1000 }

    /// Whether only the first guest opens and closes the gate.
    ///
    /// Then the others know its state. In the other runs, guests open and close it at the same time.
    private var hasGatekeeper: Bool { ensemble.seed % 4 == 2 }

    func beginWithSettings() {
        switch random.below(6) {
        case 0: hasGatekeeper ? passGate() : closeGate()
        case 1: hasGatekeeper ? passGate() : openGate()
        case 2: passGate()
        case 3: changeTwins()
        default: replaceValue()
        }
    }

    // MARK: The gate, a barrier that guests open and close

    /// Lets the guest do what its last steps, or those of others, ask for; returns whether there was
    /// something.
    func goOnAtGate() -> Bool {
        if let time = opensGateAt {
            guard now >= time || ensemble.isCalm else { return false }
            openGate()
        } else if !ensemble.isCalm, promises.gate.isCertain(.close, at: now) {
            // The guest that has closed the gate has told all others.
            guard random.chance(1, in: hasGatekeeper ? 2 : 6) else { return false }
            passGate()
        } else if hasGatekeeper, number == 0, !ensemble.isCalm {
            makeLaggard()
            closeGate()
        } else if number == 0, ensemble.isCalm, !promises.gate.isCertainlyOpen {
            // Guests that still wait must be able to end.
            openGate()
        } else {
            return false
        }
        return true
    }

    /// Lets one server hear late from all others, until the network heals.
    ///
    /// Its guests then learn from the gatekeeper that the gate is closed before their server does.
    private func makeLaggard() {
        let laggard = Int(ensemble.seed / 4 % UInt64(ensemble.servers.count))
        ensemble.trace { "server \(ensemble.servers[laggard].id) hears late from the others" }
        for host in ensemble.servers.indices where host != laggard {
            ensemble.network.slowDown(from: host, to: laggard, 20_000...60_000)
        }
    }

    private func closeGate() {
        let steps = CloseProcedure(RecipeGuests.gate, acl: ACL.open)
        let attempt = promises.gate.begins(.close, now)
        perform(steps, at: RecipeGuests.gate) { [unowned self] done, _ in
            promises.gate.ended(attempt, isCertain: done != nil, now)
            if done != nil { opensGateAt = now + random.number(20...200) }
        }
    }

    private func openGate() {
        opensGateAt = nil
        let attempt = promises.gate.begins(.open, now)
        perform(OpenProcedure(RecipeGuests.gate), at: RecipeGuests.gate) {
            [unowned self] wasClosed, _ in
            promises.gate.ended(attempt, isCertain: wasClosed != nil, now)
            if wasClosed == true { promises.gate.opened() }
        }
    }

    /// Waits at the gate; every second guest waits until it opens.
    private func passGate() {
        let start = now
        let limit: Int64? = number.isMultiple(of: 2) ? 300 : nil
        perform(AbsenceProcedure(RecipeGuests.gate), at: RecipeGuests.gate, limit: limit) {
            [unowned self] done, _ in
            guard done != nil else { return }
            ensemble.count("guest passed the gate")
            promises.gate.passed(number, from: start, ensemble.fail)
        }
    }

    // MARK: The value

    private func replaceValue() {
        let item = UInt32(number * 1_000_000 + jobCount)
        let old = settings[RecipeGuests.value]?.stat.version
        promises.value.begins(item, replacing: old)
        let steps = ReplaceProcedure(
            path: RecipeGuests.value, data: RecipePromises.bytes(item), version: old,
            acl: ACL.open)
        perform(steps, at: RecipeGuests.value) { [unowned self] isReplaced, reason in
            // Any other reason says that nothing has happened.
            let isReplaced = reason == .uncertain ? nil : isReplaced ?? false
            promises.value.ended(
                item, isReplaced, isRefused: reason == nil, ensemble.fail)
            if isReplaced == true { ensemble.count("guest replaced the value") }
        }
    }

    // MARK: The copy of the tree

    func copySettings() {
        settings = [:]
        let session = session
        var seen: Int64 = 0
        let copy = CacheMachine(top: RecipeGuests.settings, depthMax: nil)
        session.add(
            RunningRecipe(copy) { [unowned self] report in
                guard case .settled(let znodes) = report, session === self.session else { return }
                settings = znodes
                ensemble.count("guest copied the settings")
                if let znode = znodes[RecipeGuests.value] {
                    promises.value.saw(znode, ensemble.fail)
                }
                guard let round = Twins.round(znodes) else {
                    let copy = znodes.keys.sorted().map { "\($0)=\(znodes[$0]?.text ?? "")" }
                    return ensemble.fail("guest \(number) has a copy that was never true: \(copy)")
                }
                if round < seen { ensemble.fail("guest \(number) has an older copy: \(round)") }
                seen = round
            }, ensemble)
    }

    private func changeTwins() {
        perform(Twins.Procedure(), at: Twins.left) { _, _ in }
    }
}
