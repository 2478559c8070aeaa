import AviaryJute
package import AviaryRecords

/// One contender for a lock or an office: it queues, holds and leaves.
///
/// The contender creates an ephemeral znode whose name the server numbers. It waits only for the
/// contender before it, so the end of one holder wakes one other client.
///
/// The zxid of the creation is the fencing token: of two holders, the later one has the greater
/// token. A resource that refuses a token below the greatest one that it has seen is safe even from
/// a holder that was paused and does not know that it has lost the lock.
package struct ContenderMachine: RecipeMachine {
    /// What a contender is, and where it queues.
    package struct Settings: Sendable {
        /// The parent of all contenders.
        package var folder: Path
        package var marker: ContenderMarker
        /// A UUID that no other contender has.
        ///
        /// By it the contender finds its znode when the reply to the creation was lost.
        package var id: String
        /// What other clients read about this contender.
        package var data: [UInt8]
        package var acl: [ACL]
        /// How long to wait for earlier contenders, in milliseconds; nil without a limit.
        package var limit: Int64?

        package init(
            folder: Path, marker: ContenderMarker, id: String, data: [UInt8], acl: [ACL],
            limit: Int64?
        ) {
            self.folder = folder
            self.marker = marker
            self.id = id
            self.data = data
            self.acl = acl
            self.limit = limit
        }
    }

    package enum Purpose: Hashable, Sendable {
        case makeFolder(Path)
        case join
        /// Reads the folder after a refused creation, because its counter may be the reason.
        case explain
        /// Three steps after a creation without a reply: catch up, list, and read the znode found.
        case settle, search, identify(Path)
        case list
        case watchRival(Path)
        case watchOwn
        case prove
        case remove(Path)
        /// Removes another znode of this contender.
        case sweep
    }

    package enum Command: Sendable {
        /// Leave the queue, or give up what is held.
        case leave
    }

    package enum Report: Equatable, Sendable {
        /// It is this contender's turn.
        case held(Path, token: Zxid, trustedUntil: Int64)
        /// The session can be trusted for longer.
        case prolonged(until: Int64)
        /// The contender does not hold what it queued for, or no longer.
        case ended(RecipeEnd)
        /// The contender has left on command.
        ///
        /// If it is not confirmed, the znode may still exist. Without a connection the contender
        /// still tries to remove it.
        case left(isConfirmed: Bool)
    }

    /// The shortest time in which the ensemble may answer, even if the limit is shorter.
    package static let answerPatience: Int64 = 2_000

    let settings: Settings
    var own: Path?
    var token: Zxid?
    var trust: SessionTrust?
    /// The znode whose end this contender waits for.
    var awaited: Path?
    var isJoining = false
    /// Whether a creation got no reply, so that a znode may exist which the contender does not know.
    var isInDoubt = false
    var isProving = false
    var isHolding = false
    var isLeaving = false
    /// Whether the caller waits for the confirmation that the contender has left.
    var isLeaveAwaited = false
    /// Whether the znode `own` is gone, so that only sweeps keep the contender running.
    var hasLeft = false
    /// The number of sweeps without a reply.
    var sweepCount = 0
    var startedAt: Int64 = 0

    /// Creates a contender that has not started.
    package init(_ settings: Settings) { self.settings = settings }

    var prefix: ByteString { settings.marker.name(id: settings.id) }

    package var nextDeadline: Int64? {
        if isLeaving { return isLeaveAwaited ? trust?.end : nil }
        if isHolding, let trust { return isProving ? trust.end : min(trust.end, trust.renewal) }
        guard let limit = settings.limit else { return nil }
        return startedAt + (awaited == nil ? max(limit, Self.answerPatience) : limit)
    }

    package mutating func handle(
        _ event: RecipeEvent<Purpose, Command>, _ context: inout Context
    ) {
        switch event {
        case .started:
            startedAt = context.now
            join(&context)
        case .commanded(.leave): leave(&context)
        case .deadline: hitDeadline(&context)
        case .fired(let purpose): fired(purpose, &context)
        case .sessionEnded(let end):
            if isLeaving {
                if isLeaveAwaited { context.report(.left(isConfirmed: true)) }
            } else {
                context.report(.ended(.session(end)))
            }
        case .replied(let purpose, let reply, let sentAt):
            received(reply, to: purpose, sentAt, &context)
        }
    }

    package typealias Context = RecipeContext<Purpose, Report>

    private mutating func hitDeadline(_ context: inout Context) {
        if isLeaving {
            isLeaveAwaited = false
            return context.report(.left(isConfirmed: false))
        }
        guard isHolding, let trust else {
            return end(awaited == nil ? .unreachable : .timedOut, &context)
        }
        if context.now >= trust.end { return end(.silence, &context) }
        prove(&context)
    }

    private mutating func fired(_ purpose: Purpose, _ context: inout Context) {
        guard !isLeaving else { return }
        if purpose == .watchOwn { return watchOwn(&context) }
        awaited = nil
        context.ask(.children(settings.folder, watch: false), for: .list)
    }

    /// Ends the contender, and removes its znode.
    mutating func end(_ reason: RecipeEnd, _ context: inout Context) {
        guard !isLeaving else { return }
        context.report(.ended(reason))
        isLeaving = true
        remove(&context)
    }

    private mutating func leave(_ context: inout Context) {
        guard !isLeaving else { return }
        isLeaving = true
        isLeaveAwaited = isHolding
        remove(&context)
    }
}
