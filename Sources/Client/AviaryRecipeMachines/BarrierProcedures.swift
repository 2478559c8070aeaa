import AviaryJute
import AviaryMutants
package import AviaryRecords

/// Creates a znode and its missing parents; a znode that exists stays as it is.
package struct PlaceProcedure: Procedure {
    let path: Path
    let data: [UInt8]
    let acl: [ACL]
    let kind: ZnodeKind
    /// The kind of a missing parent; those above it are containers.
    let folderKind: ZnodeKind
    /// The path of the last request.
    private var place: Path

    package init(
        _ path: Path, data: [UInt8], acl: [ACL], _ kind: ZnodeKind,
        in folderKind: ZnodeKind = .container
    ) {
        self.folderKind = folderKind
        self.path = path
        self.place = path
        self.data = data
        self.acl = acl
        self.kind = kind
    }

    package mutating func next(_ reply: RecipeReply?, session: SessionID) -> ProcedureStep<Void> {
        switch reply {
        case .created, .failed(.nodeExists):
            if place == path { return .done(()) }
            place = path
        case .failed(.noNode):
            guard let parent = place.parent, parent != .root else { return .fail(.noNode, place) }
            place = parent
        case .failed(let code): return .fail(code, place)
        default: break
        }
        if place == path { return .ask(.create(path, data: data, acl: acl, kind)) }
        let isFolder = place == path.parent
        return .ask(.create(place, data: [], acl: acl, isFolder ? folderKind : .container))
    }
}

/// Closes a barrier: creates its znode, which may exist already.
///
/// The creation has a receipt: a repetition after a lost reply could close the barrier again after
/// another client has opened it.
package struct CloseProcedure: Procedure {
    let path: Path
    let acl: [ACL]
    /// Creates the missing parents.
    private var placing: PlaceProcedure?

    package init(_ path: Path, acl: [ACL]) {
        self.path = path
        self.acl = acl
    }

    package mutating func next(_ reply: RecipeReply?, session: SessionID) -> ProcedureStep<Void> {
        let creation = [RecipeChange.create(path, data: [], acl: acl, .persistent)]
        if placing != nil {
            let step = placing?.next(reply, session: session)
            guard case .done = step else { return step ?? .wait }
            placing = nil
            return .commit(creation)
        }
        let parent = path.parent ?? .root
        switch reply {
        case .existence(nil):
            placing = PlaceProcedure(parent, data: [], acl: acl, .container)
            return next(nil, session: session)
        case .existence, .failed(.noNode): return .commit(creation)
        case .committed, .failed(.nodeExists): return .done(())
        case .failed(let code): return .fail(code, path)
        default: return .ask(.exists(parent, watch: false))
        }
    }
}

/// Opens a barrier: deletes its znode, and returns whether this procedure did it.
///
/// The deletion has a receipt: a repetition after a lost reply could open a barrier that was closed
/// again, or report that it was open. A client that may not create the receipt deletes without one.
package struct OpenProcedure: Procedure {
    private enum Phase { case catchingUp, looking, deleting, deletingPlainly }

    let path: Path
    private var phase = Phase.catchingUp

    package init(_ path: Path) { self.path = path }

    package mutating func next(_ reply: RecipeReply?, session: SessionID) -> ProcedureStep<Bool> {
        switch (phase, reply) {
        case (_, nil): return .ask(.sync(path))
        case (.catchingUp, .done):
            phase = .looking
            return .ask(.exists(path, watch: false))
        // Most barriers are open. They need no receipt.
        case (.looking, .existence(nil)), (.deleting, .failed(.noNode)),
            (.deletingPlainly, .failed(.noNode)):
            return .done(false)
        // A client that may not read the znode may still be allowed to delete it.
        case (.looking, .existence), (.looking, .failed(.noAuth)):
            phase = .deleting
            return .commit([.delete(path, version: -1)])
        case (.deleting, .committed), (.deletingPlainly, .done): return .done(true)
        case (.deleting, .failed(.noAuth)):
            phase = .deletingPlainly
            return .ask(.delete(path))
        case (_, .failed(let code)): return .fail(code, path)
        default: return .fail(.marshallingError, path)
        }
    }
}

/// Waits until a barrier is open: until its znode does not exist.
package struct AbsenceProcedure: Procedure {
    let path: Path
    /// Whether the server has caught up with the leader since the beginning.
    ///
    /// A server that lags behind may not know the znode yet.
    private var isCaughtUp = Mutant.laggardTrusted.isOn

    package init(_ path: Path) { self.path = path }

    package mutating func next(_ reply: RecipeReply?, session: SessionID) -> ProcedureStep<Void> {
        switch reply {
        case .data: return .wait
        case .failed(.noNode): return .done(())
        case .failed(let code): return .fail(code, path)
        default:
            guard isCaughtUp else {
                isCaughtUp = true
                return .ask(.sync(path))
            }
            // A watch by `exists` would stay on the server if the znode were already gone.
            return .ask(.getData(path, watch: true))
        }
    }
}

/// Enters a double barrier: waits until enough members are there.
///
/// The last member creates the znode `ready`. A member of kazoo deletes it as soon as it leaves. So the
/// creation opens the barrier, also if the znode is gone again, and the watch precedes the entry.
package struct EnterProcedure: Procedure {
    private enum Phase {
        case catchingUp
        /// Looks for what an earlier round has left, and removes it.
        case looking, tidying
        case watching
        case entering
        case waiting
        case opening
        /// Looks whether kazoo has opened the barrier before, and then removes the second `ready`.
        ///
        /// Kazoo would take that znode for a member, and wait for its end.
        case checking, withdrawing
    }

    let folder: Path
    let own: Path
    let countMin: Int
    let acl: [ACL]
    private var phase = Phase.catchingUp
    private var placing: PlaceProcedure
    /// Whether the only watch of this member is for the creation of `ready`.
    private var awaitsCreation = false
    /// Whether a member has a name of kazoo, which has 32 digits.
    private var hasKazoo = false
    /// Twice the number of deletions in the folder before this member entered.
    private var deletions: Int32 = 0

    static let ready: ByteString = "ready"

    package init(folder: Path, id: String, countMin: Int, data: [UInt8], acl: [ACL]) {
        self.folder = folder
        self.own = folder.appending(ByteString(id))
        self.countMin = countMin
        self.acl = acl
        // Kazoo creates a missing folder only for its first round, so the folder must stay.
        self.placing = PlaceProcedure(own, data: data, acl: acl, .ephemeral, in: .persistent)
    }

    package var undoing: [RecipeRequest] { [.delete(own)] }

    package mutating func next(_ reply: RecipeReply?, session: SessionID) -> ProcedureStep<Void> {
        let ready = folder.appending(Self.ready)
        if phase == .entering || phase == .opening {
            let step = placing.next(reply, session: session)
            guard case .done = step, phase == .entering || hasKazoo else { return step }
            if phase == .opening {
                phase = .checking
                return .ask(.children(folder, watch: false))
            }
            phase = .waiting
            return .ask(
                awaitsCreation ? .children(folder, watch: false) : .exists(ready, watch: true))
        }
        if case .failed(let code) = reply, code != .noNode || phase == .waiting {
            return .fail(code, folder)
        }
        if phase == .looking, case .children(_, let stat) = reply {
            deletions = stat.cversion &- stat.numChildren
        }
        switch (phase, reply) {
        // A server that lags behind may still show a round that has ended.
        case (.catchingUp, nil): return .ask(.sync(folder))
        case (.catchingUp, _):
            phase = .looking
            return .ask(.children(folder, watch: false))
        // The last members of an earlier round have failed. The barrier would stay open.
        case (.looking, .children([Self.ready], _)):
            phase = .tidying
            return .ask(.delete(ready))
        case (.looking, _), (.tidying, _):
            phase = .watching
            return .ask(.exists(ready, watch: true))
        case (.watching, _):
            awaitsCreation = reply == .existence(nil)
            phase = .entering
            return placing.next(nil, session: session)
        case (.checking, .children(_, let stat))
        where stat.cversion &- stat.numChildren != deletions:
            phase = .withdrawing
            return .ask(.delete(ready))
        case (.checking, _), (.withdrawing, _), (_, .existence(.some)): return .done(())
        case (_, .existence(nil)): return .ask(.children(folder, watch: false))
        case (_, .children(let names, _)):
            guard names.count(where: { $0 != Self.ready }) >= countMin else { return .wait }
            phase = .opening
            hasKazoo = names.contains { $0.count == 32 }
            placing = PlaceProcedure(ready, data: [], acl: acl, .persistent, in: .persistent)
            return placing.next(nil, session: session)
        default: return awaitsCreation ? .done(()) : .ask(.exists(ready, watch: true))
        }
    }
}

/// Leaves a double barrier: waits until all members have left.
package struct LeaveProcedure: Procedure {
    private enum Phase {
        case leaving
        case listing
        /// Watches the last of the other members.
        ///
        /// All members wait for the same one, so each of them wakes up only a few times.
        case watching
        case closing
    }

    let folder: Path
    let own: Path
    private var phase = Phase.leaving

    package init(folder: Path, id: String) {
        self.folder = folder
        self.own = folder.appending(ByteString(id))
    }

    package var undoing: [RecipeRequest] { [.delete(own)] }

    package mutating func next(_ reply: RecipeReply?, session: SessionID) -> ProcedureStep<Void> {
        if case .failed(let code) = reply, code != .noNode { return .fail(code, folder) }
        switch (phase, reply) {
        case (.leaving, nil): return .ask(.delete(own))
        case (.watching, .data): return .wait
        case (.listing, .children(let names, _)):
            let others = names.filter { $0 != EnterProcedure.ready && $0 != own.name }
            guard let last = others.max() else {
                phase = .closing
                return .ask(.delete(folder.appending(EnterProcedure.ready)))
            }
            phase = .watching
            return .ask(.getData(folder.appending(last), watch: true))
        case (.listing, _), (.closing, _): return .done(())
        case (.leaving, _), (.watching, _):
            phase = .listing
            return .ask(.children(folder, watch: false))
        }
    }
}
