package import AviaryRecords

/// Keeps an ephemeral znode with a given name in place, until its owner leaves.
///
/// If a former session of the same member has left the name behind, the machine waits for the end of
/// that session. If another client deletes the znode, the machine creates it again. After a refusal
/// for overload, the machine pauses and then tries again.
package struct PresenceMachine: RecipeMachine {
    package enum Purpose: Hashable, Sendable {
        case place
        /// Finds out who owns a znode that exists, and watches its end.
        case identify
        case update
        /// Two steps before a removal: catch up with the leader, and find out who owns the znode.
        case settle, checkOwner
        case remove
    }

    package enum Command: Sendable {
        /// Replace the data of the znode.
        case update([UInt8])
        case leave
    }

    package enum Report: Equatable, Sendable {
        /// The znode is in place.
        case present
        case ended(RecipeEnd)
        case left
    }

    package typealias Context = RecipeContext<Purpose, Report>

    private let path: Path
    private var data: [UInt8]
    private let acl: [ACL]
    private let folderKind: ZnodeKind
    private var placing: PlaceProcedure
    private var isPresent = false
    private var isLeaving = false
    /// When the machine goes on after a refusal for overload.
    ///
    /// It decides anew then: the same creation or update could hit the znode of another member.
    private var resumeAt: Int64?
    /// Whether the machine has no watch, because a creation or a read was refused.
    private var isBlind = false
    /// Whether the znode may lack the caller's last update.
    private var isStale = false

    /// Creates the presence at `path`, which has not begun.
    ///
    /// A missing parent gets `folderKind`.
    package init(path: Path, data: [UInt8], acl: [ACL], folderKind: ZnodeKind = .container) {
        self.folderKind = folderKind
        self.path = path
        self.data = data
        self.acl = acl
        self.placing = PlaceProcedure(path, data: data, acl: acl, .ephemeral, in: folderKind)
    }

    package var nextDeadline: Int64? { resumeAt }

    package mutating func handle(
        _ event: RecipeEvent<Purpose, Command>, _ context: inout Context
    ) {
        switch event {
        case .started: place(&context)
        case .deadline:
            resumeAt = nil
            isBlind ? identify(&context) : update(&context)
        case .sessionEnded(let end):
            context.report(isLeaving ? .left : .ended(.session(end)))
        case .fired: identify(&context)
        case .commanded(.leave):
            guard !isLeaving else { return }
            isLeaving = true
            // A creation without a reply can have happened, and the next server may not know it yet.
            context.insist(on: .sync(path), for: .settle)
        case .commanded(.update(let data)):
            self.data = data
            isStale = true
            update(&context)
        case .replied(let purpose, .failed(.throttledOp), _):
            if purpose == .update { isStale = true } else { isBlind = true }
            resumeAt = resumeAt ?? context.now + Repetition.overloadPause
        case .replied(let purpose, let reply, _):
            received(reply, to: purpose, &context)
        }
    }

    private mutating func place(_ context: inout Context) {
        placing = PlaceProcedure(path, data: data, acl: acl, .ephemeral, in: folderKind)
        goOn(nil, &context)
    }

    private mutating func goOn(_ reply: RecipeReply?, _ context: inout Context) {
        guard !isLeaving else { return }
        switch placing.next(reply, session: context.session) {
        case .ask(let request): context.ask(request, for: .place, isRepeatable: true)
        case .fail(let code, let path): end(.refused(code, path), &context)
        case .done: identify(&context)
        case .wait, .commit, .giveUp: preconditionFailure("a znode is created without a wait")
        }
    }

    private func end(_ reason: RecipeEnd, _ context: inout Context) {
        context.report(.ended(reason))
        context.finish()
    }

    private func identify(_ context: inout Context) {
        if !isLeaving { context.ask(.getData(path, watch: true), for: .identify) }
    }

    /// Another member can have the same name, and its znode must stay.
    private func checkOwner(_ context: inout Context) {
        context.insist(on: .exists(path, watch: false), for: .checkOwner)
    }

    private func leave(_ context: inout Context) {
        context.report(.left)
        context.finish()
    }

    private mutating func update(_ context: inout Context) {
        guard isStale, isPresent, !isBlind, !isLeaving else { return }
        isStale = false
        context.ask(.setData(path, data: data, version: -1), for: .update, isRepeatable: true)
    }

    private mutating func received(
        _ reply: RecipeReply, to purpose: Purpose, _ context: inout Context
    ) {
        switch purpose {
        case .place: goOn(reply, &context)
        case .update: break
        case .settle: checkOwner(&context)
        case .checkOwner:
            guard case .existence(let stat?) = reply,
                stat.ephemeralOwner == context.session.rawValue
            else { return leave(&context) }
            context.insist(on: .delete(path, version: stat.version), for: .remove)
        case .remove:
            // Another client has replaced the data since the last look.
            reply == .failed(.badVersion) ? checkOwner(&context) : leave(&context)
        case .identify:
            guard !isLeaving else { return }
            isBlind = false
            if reply == .failed(.noNode) {
                isPresent = false
                return place(&context)
            }
            guard case .data(let data, let stat) = reply else {
                if case .failed(let code) = reply { end(.refused(code, path), &context) }
                return
            }
            // Another member can have taken the place of a znode that was deleted.
            let wasPresent = isPresent
            isPresent = stat.ephemeralOwner == context.session.rawValue
            if isPresent, !wasPresent {
                context.report(.present)
                // The caller may have changed the data since the creation.
                isStale = data != self.data
            }
            update(&context)
        }
    }
}
