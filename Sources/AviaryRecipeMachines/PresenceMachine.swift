package import AviaryRecords

/// Keeps an ephemeral znode with a given name in place, until its owner leaves.
///
/// If a former session of the same member has left the name behind, the machine waits for the end of
/// that session. If another client deletes the znode, the machine creates it again.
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
    private var placing: PlaceProcedure
    private var isPresent = false
    private var isLeaving = false
    /// The report after the removal of the znode.
    private var lastReport = Report.left
    /// The data of the update without a reply; there is only one, so that none overtakes another.
    private var updating: [UInt8]?

    /// Creates the presence at `path`, which has not begun.
    package init(path: Path, data: [UInt8], acl: [ACL]) {
        self.path = path
        self.data = data
        self.acl = acl
        self.placing = PlaceProcedure(path, data: data, acl: acl, .ephemeral)
    }

    package var nextDeadline: Int64? { nil }

    package mutating func handle(
        _ event: RecipeEvent<Purpose, Command>, _ context: inout Context
    ) {
        switch event {
        case .started: place(&context)
        case .deadline: break
        case .sessionEnded(let end):
            context.report(isLeaving ? lastReport : .ended(.session(end)))
        case .fired: identify(&context)
        case .commanded(.leave): withdraw(&context)
        case .commanded(.update(let data)):
            self.data = data
            update(&context)
        case .replied(let purpose, let reply, _):
            received(reply, to: purpose, &context)
        }
    }

    private mutating func place(_ context: inout Context) {
        placing = PlaceProcedure(path, data: data, acl: acl, .ephemeral)
        goOn(nil, &context)
    }

    private mutating func goOn(_ reply: RecipeReply?, _ context: inout Context) {
        guard !isLeaving else { return }
        switch placing.next(reply, session: context.session) {
        case .ask(let request): context.ask(request, for: .place, isRepeatable: true)
        case .fail(let code, let path): end(.refused(code, path), &context)
        case .done: identify(&context)
        case .wait, .commit: preconditionFailure("a znode is created without a wait")
        }
    }

    /// Ends the presence after a refusal; its znode must not stay behind without an owner.
    private mutating func end(_ reason: RecipeEnd, _ context: inout Context) {
        lastReport = .ended(reason)
        withdraw(&context)
    }

    /// Begins to remove the znode, if this session has created it.
    private mutating func withdraw(_ context: inout Context) {
        guard !isLeaving else { return }
        isLeaving = true
        // A creation without a reply can have happened, and the next server may not know it yet.
        context.insist(on: .sync(path), for: .settle)
    }

    private func identify(_ context: inout Context) {
        if !isLeaving { context.ask(.getData(path, watch: true), for: .identify) }
    }

    /// Another member can have the same name, and its znode must stay.
    private func checkOwner(_ context: inout Context) {
        context.insist(on: .exists(path, watch: false), for: .checkOwner)
    }

    private func leave(_ context: inout Context) {
        context.report(lastReport)
        context.finish()
    }

    private mutating func update(_ context: inout Context) {
        guard updating == nil, isPresent, !isLeaving else { return }
        updating = data
        context.insist(on: .setData(path, data: data, version: -1), for: .update)
    }

    private mutating func received(
        _ reply: RecipeReply, to purpose: Purpose, _ context: inout Context
    ) {
        switch purpose {
        case .place: goOn(reply, &context)
        case .update:
            if updating.take() != data { update(&context) }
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
            guard isPresent, !wasPresent else { return }
            context.report(.present)
            // The caller may have changed the data since the creation.
            if data != self.data { update(&context) }
        }
    }
}
