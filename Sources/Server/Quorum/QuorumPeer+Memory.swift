package import AviaryRecords

// All voters hold the same tree, so the leader must know how much memory each one has for it.

extension QuorumPeer {
    /// What this leader knows of the other voters: of one that is away, only its limit.
    package var memoryReports: [ServerID: MemoryReport] {
        mutating get {
            var all = context.memoryLimits.mapValues { MemoryReport(limit: $0) }
            for learner in leader?.learners ?? [] {
                if let report = learner.memory { all[learner.server] = report }
            }
            let members = context.committed
            return all.filter { members.isVoter($0.key) }
        }
    }

    /// Takes the report that this server gives as a follower.
    package mutating func measured(_ report: MemoryReport) { context.memory = report }

    /// Asks new followers for their reports, and the others each second; only a leader that measures does.
    package mutating func askForMemory(now: Int64) {
        if context.memory != nil { leader?.askForMemory(now: now, &context) }
    }

    /// Takes the settings that follow the memory limit.
    package mutating func adoptMemory(of new: QuorumSettings) {
        context.settings.memoryLimit = new.memoryLimit
        context.settings.pendingSizeMax = new.pendingSizeMax
        context.history.sizeMax = new.committedLogSizeMax
    }
}

extension Leader {
    fileprivate mutating func askForMemory(now: Int64, _ context: inout PeerContext) {
        // No release of Apache ZooKeeper claims to read members with a port for TLS.
        for index in learners.indices
        where learners[index].memoryDue <= now && learners[index].phase == .serving
            && learners[index].kind == .follower && learners[index].readsSecureClients
        {
            learners[index].memoryDue = now + 1000
            context.effects.send(learners[index].link, .memory, .zero)
        }
    }
}
