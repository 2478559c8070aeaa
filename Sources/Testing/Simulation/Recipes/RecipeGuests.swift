import AviaryRecipeMachines
import AviaryRecords

/// The clients of a run that use recipes, and the final check of what they leave behind.
final class RecipeGuests {
    static let lock: Path = "/guests/lock"
    static let election: Path = "/guests/election"
    static let counter: Path = "/guests/counter"
    static let queue: Path = "/guests/queue"
    static let group: Path = "/guests/group"
    static let gate: Path = "/guests/gate"
    /// A part of the tree of which guests keep copies.
    static let settings: Path = "/guests/settings"
    static let value: Path = "/guests/settings/value"
    /// The number of the first guest's host.
    ///
    /// Servers and other clients have lower numbers.
    static let firstHost = 40

    private let promises = RecipePromises()
    private(set) var guests: [Guest] = []
    private unowned let ensemble: EnsembleSimulation
    /// The barriers at which a guest must still knock; nil before the end of all work.
    private var rounds: [Int]?
    private var isAuditing = false
    private var isCaughtUp = false
    /// Whether the recipes have ended, and everything is as it must be.
    private(set) var isDone = false

    init(_ ensemble: EnsembleSimulation, count: Int, random: SeededGenerator) {
        self.ensemble = ensemble
        var random = random
        for number in 0..<count {
            guests.append(Guest(number, ensemble, promises, random: random.fork()))
        }
    }

    var hosts: [Int] { guests.indices.map { RecipeGuests.firstHost + $0 } }

    func received(_ event: SimulatedNetwork.Event, at end: SimulatedNetwork.End, host: Int) {
        guests[host - RecipeGuests.firstHost].received(event, at: end)
    }

    /// Lets a guest act, and returns when it wants to act again, in microseconds.
    func act(_ number: Int) -> Int64 {
        let next = guests[number].act()
        if isCaughtUp {
            isCaughtUp = false
            readAll()
        } else if ensemble.isCalm, !isAuditing, guests.allSatisfy(\.isIdle) {
            if rounds == nil { rounds = promises.takeRounds() }
            if let round = rounds?.popLast() {
                guests[0].knock(round)
            } else {
                catchUp()
            }
        }
        return next
    }

    /// Makes the server of the first guest catch up, so that the final check sees everything.
    private func catchUp() {
        isAuditing = true
        let session = guests[0].session
        let machine = ProcedureMachine(
            CatchUpProcedure(), path: "/guests", id: "audit", limit: nil)
        session.add(
            RunningRecipe(machine) { [unowned self] report in
                guard case .done = report else { return isAuditing = false }
                isCaughtUp = true
            }, ensemble)
    }

    /// Reads everything that the guests have left behind, and checks it.
    private func readAll() {
        let machine = CacheMachine(top: "/guests", depthMax: nil)
        guests[0].session.add(
            RunningRecipe(machine) { [unowned self] report in
                // If the session of this guest ends, the check begins again with its next one.
                guard case .settled(let znodes) = report else { return isAuditing = false }
                guard !isDone else { return }
                // The ensemble may have expired a session whose guest does not know it yet. That
                // guest returns with a new one.
                let members = znodes.keys.count { $0.parent == RecipeGuests.group }
                guard members == guests.count else { return }
                promises.checkEnd(znodes, ensemble.fail)
                for _ in 0..<promises.refusedCount { ensemble.count("old token refused") }
                isDone = true
            }, ensemble)
    }
}

/// Makes the server of the session catch up with the leader.
private struct CatchUpProcedure: Procedure {
    mutating func next(_ reply: RecipeReply?, session: SessionID) -> ProcedureStep<Void> {
        reply == nil ? .ask(.sync("/guests")) : .done(())
    }
}
