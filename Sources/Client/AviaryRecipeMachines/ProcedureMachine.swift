import AviaryJute
import AviaryMutants
package import AviaryRecords

/// Performs the steps of a procedure.
///
/// A client that loses its connection does not know whether its last change has happened, and a
/// counter must not count twice. So each change is one transaction with a **receipt**, an ephemeral
/// znode with a new name. If the receipt exists afterwards, the change has happened.
///
/// The receipts of `/a/b` are below `/a/b.receipts`, where other libraries do not look.
package struct ProcedureMachine<Steps: Procedure>: RecipeMachine {
    package enum Purpose: Hashable, Sendable {
        case step
        case commit
        /// Two steps after a transaction without a reply: catch up, and look for the receipt.
        case settle, verify
        case makeFolder(Path)
        /// Removes a receipt, or undoes what was begun.
        case tidy
    }

    package enum Command: Sendable {
        /// Give up.
        case cancel
    }

    package enum Report: Sendable {
        case done(Steps.Outcome)
        case ended(RecipeEnd)
    }

    package typealias Context = RecipeContext<Purpose, Report>

    private var steps: Steps
    private let folder: Path
    private let receipt: Path
    private let limit: Int64?
    private var startedAt: Int64 = 0
    /// The transaction without a known result.
    private var changes: [RecipeChange]?
    /// Whether the folder of the receipts may be missing.
    private var mayMakeFolder = false
    private var isWaiting = false
    /// Whether a watch has fired before the procedure waited for it.
    private var hasFired = false
    private var isOver = false
    private var tidyCount = 0

    /// Creates a procedure about the znode at `path`.
    ///
    /// No other procedure has the same `id`. The limit is in milliseconds.
    package init(_ steps: Steps, path: Path, id: String, limit: Int64?) {
        self.steps = steps
        self.folder = Path(path.bytes + ".receipts".utf8)
        self.receipt = folder.appending(ByteString(id))
        self.limit = limit
    }

    package var nextDeadline: Int64? {
        guard !isOver, let limit else { return nil }
        // Without a wait only the ensemble takes time, and it must have some.
        return startedAt + (isWaiting ? limit : max(limit, ContenderMachine.answerPatience))
    }

    package mutating func handle(
        _ event: RecipeEvent<Purpose, Command>, _ context: inout Context
    ) {
        switch event {
        case .started:
            startedAt = context.now
            proceed(nil, &context)
        case .fired:
            hasFired = true
            if isWaiting { wakeUp(&context) }
        case .deadline: giveUp(isWaiting ? .timedOut : .unreachable, &context)
        case .commanded(.cancel): giveUp(.cancelled, &context)
        case .sessionEnded(let end):
            if !isOver { context.report(.ended(changes == nil ? .session(end) : .uncertain)) }
        case .replied(let purpose, let reply, _): received(reply, to: purpose, &context)
        }
    }

    private mutating func wakeUp(_ context: inout Context) {
        isWaiting = false
        hasFired = false
        proceed(nil, &context)
    }

    private mutating func proceed(_ reply: RecipeReply?, _ context: inout Context) {
        guard !isOver else { return finishIfTidy(&context) }
        switch steps.next(reply, session: context.session) {
        case .ask(let request): context.ask(request, for: .step, isRepeatable: true)
        case .wait:
            isWaiting = true
            if hasFired { wakeUp(&context) }
        case .commit(let changes):
            self.changes = changes
            mayMakeFolder = true
            commit(&context)
        case .done(let outcome):
            isOver = true
            context.report(.done(outcome))
            finishIfTidy(&context)
        case .fail(let code, let path): giveUp(.refused(code, path), &context)
        case .giveUp(let reason): giveUp(reason, &context)
        }
    }

    private mutating func giveUp(_ reason: RecipeEnd, _ context: inout Context) {
        guard !isOver else { return }
        isOver = true
        context.report(.ended(changes == nil ? reason : .uncertain))
        for request in steps.undoing { tidy(request, &context) }
        finishIfTidy(&context)
    }

    private mutating func tidy(_ request: RecipeRequest, _ context: inout Context) {
        tidyCount += 1
        context.insist(on: request, for: .tidy)
    }

    private func finishIfTidy(_ context: inout Context) {
        if isOver, tidyCount == 0, changes == nil { context.finish() }
    }

    private func commit(_ context: inout Context) {
        let proof = RecipeChange.create(receipt, data: [], acl: ACL.open, .ephemeral)
        let proofs = Mutant.changesWithoutReceipt.isOn ? [] : [proof]
        context.ask(.commit((changes ?? []) + proofs), for: .commit)
    }

    private mutating func received(
        _ reply: RecipeReply, to purpose: Purpose, _ context: inout Context
    ) {
        switch purpose {
        case .step: proceed(reply, &context)
        case .commit: committed(reply, &context)
        case .settle:
            guard reply == .done else { return stayUncertain(&context) }
            context.insist(on: .exists(receipt, watch: false), for: .verify)
        case .verify:
            switch reply {
            case .existence(.some): committed(.committed([]), &context)
            case .existence(nil): isOver ? settle(reply, &context) : commit(&context)
            default: stayUncertain(&context)
            }
        case .makeFolder(let path): madeFolder(reply, path, &context)
        case .tidy:
            tidyCount -= 1
            finishIfTidy(&context)
        }
    }

    private mutating func committed(_ reply: RecipeReply, _ context: inout Context) {
        switch reply {
        case .committed(let paths):
            tidy(.delete(receipt), &context)
            settle(.committed(paths.dropLast()), &context)
        case .failed(.connectionLoss): context.insist(on: .sync(folder), for: .settle)
        case .failed(.noNode) where mayMakeFolder && !isOver:
            // Either the folder of the receipts is missing, or a znode of the procedure.
            mayMakeFolder = false
            makeFolder(folder, &context)
        default: settle(reply, &context)
        }
    }

    /// Ends the procedure because the server refuses to say whether the transaction has happened.
    private mutating func stayUncertain(_ context: inout Context) {
        giveUp(.uncertain, &context)
        changes = nil
        tidy(.delete(receipt), &context)
    }

    /// Gives the procedure the result of its transaction.
    private mutating func settle(_ reply: RecipeReply, _ context: inout Context) {
        changes = nil
        proceed(reply, &context)
    }

    private func makeFolder(_ path: Path, _ context: inout Context) {
        context.ask(
            .create(path, data: [], acl: ACL.open, .container), for: .makeFolder(path),
            isRepeatable: true)
    }

    private mutating func madeFolder(
        _ reply: RecipeReply, _ path: Path, _ context: inout Context
    ) {
        if isOver { return settle(reply, &context) }
        switch reply {
        case .failed(.noNode):
            guard let parent = path.parent, parent != .root else {
                changes = nil
                return giveUp(.refused(.noNode, path), &context)
            }
            makeFolder(parent, &context)
        case .created, .failed(.nodeExists):
            path == folder ? commit(&context) : makeFolder(folder, &context)
        default: settle(reply, &context)
        }
    }
}
