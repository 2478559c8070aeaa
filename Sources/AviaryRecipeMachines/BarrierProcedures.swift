import AviaryJute
import AviaryMutants
package import AviaryRecords

/// Creates a znode and its missing parents; a znode that exists stays as it is.
package struct PlaceProcedure: Procedure {
    let path: Path
    let data: [UInt8]
    let acl: [ACL]
    let kind: ZnodeKind
    /// The path of the last request.
    private var place: Path

    package init(_ path: Path, data: [UInt8], acl: [ACL], _ kind: ZnodeKind) {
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
        if place != path { return .ask(.create(place, data: [], acl: acl, .container)) }
        return .ask(.create(path, data: data, acl: acl, kind))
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
package struct EnterProcedure: Procedure {
    let folder: Path
    let own: Path
    let countMin: Int
    let acl: [ACL]
    private var placing: PlaceProcedure?
    /// Whether this member has removed what an earlier round may have left.
    private var isPrepared = false
    private var hasLooked = false
    private var isOpening = false

    static let ready: ByteString = "ready"

    package init(folder: Path, id: String, countMin: Int, data: [UInt8], acl: [ACL]) {
        self.folder = folder
        self.own = folder.appending(ByteString(id))
        self.countMin = countMin
        self.acl = acl
        self.placing = PlaceProcedure(own, data: data, acl: acl, .ephemeral)
    }

    package var undoing: [RecipeRequest] { [.delete(own)] }

    package mutating func next(_ reply: RecipeReply?, session: SessionID) -> ProcedureStep<Void> {
        let ready = folder.appending(Self.ready)
        if !isPrepared {
            switch reply {
            // A server that lags behind may still show a round that has ended.
            case nil: return .ask(.sync(folder))
            case .done where !hasLooked:
                hasLooked = true
                return .ask(.children(folder, watch: false))
            // The last members of an earlier round have failed. The barrier would stay open.
            case .children([Self.ready], _): return .ask(.delete(ready))
            case .failed(let code) where code != .noNode: return .fail(code, folder)
            default: isPrepared = true
            }
            return next(nil, session: session)
        }
        if placing != nil {
            let step = placing?.next(reply, session: session)
            guard case .done = step else { return step ?? .wait }
            placing = nil
            // The last member creates this znode.
            return isOpening ? .done(()) : .ask(.exists(ready, watch: true))
        }
        switch reply {
        case .existence(.some): return .done(())
        case .existence(nil): return .ask(.children(folder, watch: false))
        case .children(let names, _):
            guard names.count(where: { $0 != Self.ready }) >= countMin else { return .wait }
            isOpening = true
            placing = PlaceProcedure(ready, data: [], acl: acl, .persistent)
            return next(nil, session: session)
        case .failed(let code): return .fail(code, folder)
        default: return .ask(.exists(ready, watch: true))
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
