import AviaryRecipeMachines

/// A recipe machine in a simulated session.
final class RunningRecipe<Machine: RecipeMachine>: GuestRecipe {
    private var host: RecipeHost<Machine>
    private var hasStarted = false
    private var commands: [Machine.Command] = []
    private let onReport: (Machine.Report) -> Void

    init(_ machine: Machine, onReport: @escaping (Machine.Report) -> Void) {
        self.host = RecipeHost(machine, timeout: 1500)
        self.onReport = onReport
    }

    var isFinished: Bool { host.isFinished }

    /// Gives the recipe a command, which it gets with the next event.
    func tell(_ command: Machine.Command) { commands.append(command) }

    func handle(
        _ event: GuestEvent, now: Int64
    ) -> [(number: UInt64, request: RecipeRequest)] {
        var effects: [RecipeHost<Machine>.Effect] = []
        switch event {
        case .replied(let number, let reply):
            effects += host.handle(.replied(number, reply), now: now)
        case .fired(let number): effects += host.handle(.fired(number), now: now)
        case .session(let condition): effects += host.handle(.session(condition), now: now)
        case .tick: break
        }
        if !hasStarted {
            hasStarted = true
            effects += host.handle(.started, now: now)
        }
        for command in commands { effects += host.handle(.commanded(command), now: now) }
        commands = []
        if let deadline = host.nextDeadline, deadline <= now {
            effects += host.handle(.deadline, now: now)
        }
        var requests: [(number: UInt64, request: RecipeRequest)] = []
        for effect in effects {
            switch effect {
            case .send(let number, let request): requests.append((number, request))
            case .report(let report): onReport(report)
            case .finished: break
            }
        }
        return requests
    }
}
