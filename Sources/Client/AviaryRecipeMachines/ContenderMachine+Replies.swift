import AviaryJute
import AviaryMutants
import AviaryRecords

// The replies to a contender's requests, and the next step after each.

extension ContenderMachine {
    mutating func join(_ context: inout Context) {
        isJoining = true
        let path = settings.folder.appending(prefix)
        context.ask(
            .create(path, data: settings.data, acl: settings.acl, .ephemeralSequential),
            for: .join)
    }

    mutating func watchOwn(_ context: inout Context) {
        guard let own else { return }
        context.insist(on: .exists(own, watch: true), for: .watchOwn)
    }

    mutating func prove(_ context: inout Context) {
        isProving = true
        context.ask(.sync(settings.folder), for: .prove)
    }

    /// Removes what this contender has created, as soon as it is known.
    mutating func remove(_ context: inout Context) {
        guard !isJoining else { return }
        if let own {
            context.insist(on: .delete(own), for: .remove(own))
        } else if !isInDoubt || Mutant.lostZnodeForgotten.isOn {
            finish(isConfirmed: true, &context)
        }
        // In doubt, the search for the znode goes on.
    }

    private mutating func finish(isConfirmed: Bool, _ context: inout Context) {
        if isLeaveAwaited { context.report(.left(isConfirmed: isConfirmed)) }
        isLeaveAwaited = false
        hasLeft = true
        if sweepCount == 0 { context.finish() }
    }

    mutating func received(
        _ reply: RecipeReply, to purpose: Purpose, _ sentAt: Int64, _ context: inout Context
    ) {
        switch purpose {
        case .join: joined(reply, sentAt, &context)
        case .explain: explained(reply, &context)
        case .makeFolder(let path): madeFolder(reply, path, &context)
        case .settle:
            if case .done = reply { trust = trusted(sentAt, context) }
            context.insist(on: .children(settings.folder, watch: false), for: .search)
        case .search: searched(reply, &context)
        case .identify(let path): identified(reply, path, &context)
        case .list: listed(reply, &context)
        case .watchRival(let path):
            guard !isLeaving, case .failed(let code) = reply else { return }
            awaited = nil
            guard code == .noNode else { return end(.refused(code, path), &context) }
            context.ask(.children(settings.folder, watch: false), for: .list)
        case .watchOwn:
            if !isLeaving, reply == .existence(nil) { end(.removed, &context) }
        case .prove: proved(reply, sentAt, &context)
        case .remove:
            finish(isConfirmed: reply == .done || reply == .failed(.noNode), &context)
        case .sweep:
            sweepCount -= 1
            if hasLeft, sweepCount == 0 { context.finish() }
        }
    }

    private func trusted(_ sentAt: Int64, _ context: Context) -> SessionTrust {
        var trust = trust ?? SessionTrust(sentAt: sentAt, timeout: context.sessionTimeout)
        trust.prove(sentAt: sentAt, timeout: context.sessionTimeout)
        return trust
    }

    // MARK: Into the queue

    private mutating func joined(
        _ reply: RecipeReply, _ sentAt: Int64, _ context: inout Context
    ) {
        isJoining = false
        switch reply {
        case .created(let path, let stat):
            own = path
            token = stat.czxid
            trust = trusted(sentAt, context)
            proceed(&context)
        case .failed(.connectionLoss):
            // The server may have created the znode. It must not stay behind unknown.
            isInDoubt = true
            context.insist(on: .sync(settings.folder), for: .settle)
        case .failed(.noNode):
            if isLeaving { return remove(&context) }
            makeFolder(settings.folder, &context)
        case .failed(.badArguments) where !isLeaving:
            context.ask(.exists(settings.folder, watch: false), for: .explain)
        case .failed(let code):
            if isLeaving { return remove(&context) }
            end(.refused(code, settings.folder), &context)
        default: preconditionFailure("a create was answered with \(reply)")
        }
    }

    private mutating func explained(_ reply: RecipeReply, _ context: inout Context) {
        guard !isLeaving else { return }
        if case .existence(let stat?) = reply, SequenceCounter.next(of: stat) >= Int32.max {
            return end(.counterUsedUp, &context)
        }
        end(.refused(.badArguments, settings.folder), &context)
    }

    private mutating func makeFolder(_ path: Path, _ context: inout Context) {
        let kind = path == settings.folder ? settings.marker.folderKind : .container
        context.ask(
            .create(path, data: [], acl: settings.acl, kind), for: .makeFolder(path),
            isRepeatable: true)
    }

    private mutating func madeFolder(
        _ reply: RecipeReply, _ path: Path, _ context: inout Context
    ) {
        guard !isLeaving else { return }
        switch reply {
        case .created, .failed(.nodeExists):
            // Go down again, to the parent that was missing last.
            let isFolder = path == settings.folder
            isFolder ? join(&context) : makeFolder(settings.folder, &context)
        case .failed(.noNode):
            guard let parent = path.parent, parent != .root else {
                return end(.refused(.noNode, path), &context)
            }
            makeFolder(parent, &context)
        case .failed(let code): end(.refused(code, path), &context)
        default: preconditionFailure("a create was answered with \(reply)")
        }
    }

    /// Handles the list of children after a creation without a reply.
    private mutating func searched(_ reply: RecipeReply, _ context: inout Context) {
        isInDoubt = false
        var found: [ContenderName] = []
        if case .children(let names, _) = reply {
            found = ContenderName.inOrder(names.filter { $0.bytes.starts(with: prefix.bytes) })
        }
        for extra in found.dropFirst() { sweep(extra, &context) }
        own = found.first.map { settings.folder.appending($0.name) }
        if isLeaving { return remove(&context) }
        guard let own else { return join(&context) }
        context.ask(.exists(own, watch: false), for: .identify(own))
    }

    private mutating func sweep(_ name: ContenderName, _ context: inout Context) {
        sweepCount += 1
        let path = settings.folder.appending(name.name)
        context.insist(on: .delete(path), for: .sweep)
    }

    private mutating func identified(
        _ reply: RecipeReply, _ path: Path, _ context: inout Context
    ) {
        guard !isLeaving else { return }
        switch reply {
        case .existence(let stat?):
            token = stat.czxid
            proceed(&context)
        case .existence(nil):
            own = nil
            join(&context)
        case .failed(let code): end(.refused(code, path), &context)
        default: preconditionFailure("an exists was answered with \(reply)")
        }
    }

    // MARK: In the queue

    private mutating func proceed(_ context: inout Context) {
        if isLeaving { return remove(&context) }
        context.ask(.children(settings.folder, watch: false), for: .list)
    }

    private mutating func listed(_ reply: RecipeReply, _ context: inout Context) {
        guard !isLeaving, !isHolding, let own else { return }
        guard case .children(let names, _) = reply else {
            // The folder itself is gone, and the znode with it.
            if reply == .failed(.noNode) { return rejoin(&context) }
            guard case .failed(let code) = reply else { return }
            return end(.refused(code, settings.folder), &context)
        }
        guard names.contains(own.name), let name = ContenderName(own.name) else {
            return rejoin(&context)
        }
        guard !name.isAtEnd else { return end(.counterUsedUp, &context) }
        for other in names where other != own.name && other.bytes.starts(with: prefix.bytes) {
            if let extra = ContenderName(other) { sweep(extra, &context) }
        }
        guard let rival = name.rival(among: names) else { return takeTurn(&context) }
        let path = settings.folder.appending(rival.name)
        awaited = path
        if let limit = settings.limit, context.now >= startedAt + limit {
            return end(.timedOut, &context)
        }
        // A watch by `exists` would stay on the server if the rival were already gone.
        context.ask(.getData(path, watch: true), for: .watchRival(path))
    }

    /// Queues again after another client has deleted the znode.
    private mutating func rejoin(_ context: inout Context) {
        own = nil
        token = nil
        join(&context)
    }

    // MARK: At the head of the queue

    private mutating func takeTurn(_ context: inout Context) {
        // The list can come from a server that has lost its leader. Ask the leader as well, unless
        // it has just created the znode.
        guard let trust, context.now < trust.renewal else { return prove(&context) }
        hold(trust, &context)
    }

    private mutating func hold(_ trust: SessionTrust, _ context: inout Context) {
        guard let own, let token else { return }
        // This process was paused since it sent the request.
        guard context.now < trust.end else { return prove(&context) }
        isHolding = true
        context.report(.held(own, token: token, trustedUntil: trust.end))
        watchOwn(&context)
    }

    private mutating func proved(
        _ reply: RecipeReply, _ sentAt: Int64, _ context: inout Context
    ) {
        isProving = false
        guard !isLeaving else { return }
        guard case .done = reply else {
            if isHolding {
                trust?.retry(now: context.now, timeout: context.sessionTimeout)
            } else if case .failed(let code) = reply {
                end(.refused(code, settings.folder), &context)
            }
            return
        }
        let trust = trusted(sentAt, context)
        self.trust = trust
        if !isHolding { return hold(trust, &context) }
        context.report(.prolonged(until: trust.end))
    }
}
