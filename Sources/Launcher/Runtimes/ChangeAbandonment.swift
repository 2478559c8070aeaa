// Abandons a change: the current state becomes the desired state. Running servers are not touched.

internal import AviaryClient
internal import AviaryRecords
internal import EnsemblePlan
package import Ensembles
internal import ServerHosts
package import Specs

/// The result of an abandoned change.
package struct ChangeAbandonment: Equatable, Sendable {
    /// The spec that describes the ensemble as it is now.
    var spec: EnsembleSpec
    /// The parts of the desired spec that were not carried out.
    package var givenUp: [SpecDifference]
    /// The parts of the desired spec that were already carried out; they stay.
    package var kept: [SpecDifference]
    /// Servers that have files or a process but are not members.
    ///
    /// `apply` stops them and moves their files to the folder `removed`.
    package var strays: [Int]
    /// Whether servers run with another stage of TLS than that of the spec.
    package var isWithinRound = false

    /// The observed state of a server that has files.
    struct Seen: Equatable, Sendable {
        var files: ObservedServer.Files = .member
        /// Whether the server already runs with the desired settings and binary, not with the
        /// recorded ones.
        var isAsWanted = false
    }

    /// Computes what the abandoned change has done and what it has not done.
    ///
    /// `committed` is nil if no server can report the committed configuration.
    init(
        record: EnsembleSpec, wanted: EnsembleSpec, committed: Membership?, seen: [Int: Seen]
    ) {
        var present = record
        if let committed { present.adoptPlaces(of: committed, groups: true) }
        let strays = present.servers.map(\.id).filter { id in
            if let committed { return committed.member(ServerID(Int64(id))) == nil }
            return [.joiner, .former].contains(seen[id]?.files)
        }
        present.servers.removeAll { strays.contains($0.id) }
        let done = Set(seen.filter { $0.value.isAsWanted }.map(\.key))
        present = present.adoptingSettings(of: wanted, for: done)
        spec = present
        self.strays = strays
        givenUp = SpecDifference.between(present, wanted)
        kept = SpecDifference.between(record, present).filter { difference in
            difference.kind != .member || strays.isEmpty
        }
    }
}

extension ChangeAbandonment {
    /// Abandons the interrupted change; returns nil if there is none.
    package static func perform(in folder: EnsembleFolder) async throws -> ChangeAbandonment? {
        let lock = try ChangeLock(folder)
        defer { lock.release() }
        let ensemble = try ManagedEnsemble(folder)
        let record = ensemble.spec
        guard let wanted = ensemble.state.wanted else { return nil }
        let asWanted = record.adoptingSettings(of: wanted)
        var seen: [Int: ChangeAbandonment.Seen] = [:]
        let before = ensemble.servers
        let given = ensemble.state.given(of: record)
        for (old, server) in zip(before, asWanted.servers) {
            let new = ServerFolder(server, of: asWanted, in: folder.path, given: given)
            seen[server.id] = ChangeAbandonment.Seen(
                files: old.state,
                isAsWanted: ServerProcess(old).pid != nil && !old.pendingChanges.isEmpty
                    && new.pendingChanges.isEmpty)
        }
        let isAnyRunning = before.contains { ServerProcess($0).pid != nil }
        let committed = isAnyRunning ? try await ensemble.committed(wanted) : nil
        var result = ChangeAbandonment(
            record: record, wanted: wanted, committed: committed, seen: seen)
        let stage = result.spec.tlsStage
        result.isWithinRound = before.contains {
            ServerProcess($0).pid != nil && $0.startedStage != stage
        }
        guard !result.strays.isEmpty || result.isWithinRound else {
            try folder.store.update { $0.finishChange(with: result.spec) }
            return result
        }
        // Keep the strays in the record, so that the command that stops them can find them.
        var all = result.spec
        all.servers += record.servers.filter { result.strays.contains($0.id) }
        all.servers.sort { $0.id < $1.id }
        try folder.store.update {
            $0.wanted = result.spec
            $0.spec = all
        }
        return result
    }
}

extension ManagedEnsemble {
    /// Forgets an interrupted change that has no open steps.
    ///
    /// `wanted` is the desired spec of that change. If another desired spec has replaced it, this
    /// does nothing: the newer change takes care of itself.
    package func finishChange(_ wanted: EnsembleSpec) throws {
        guard state.wanted == wanted else { return }
        try ChangeLock.holding(folder, for: "plan") {
            _ = try folder.store.update { if $0.wanted == wanted { $0.finishChange(with: wanted) } }
        }
    }

    /// Returns the ids of the members in the committed configuration; empty if no server can report
    /// it.
    package func memberIDs() async throws -> [Int] {
        try await committed(spec)?.members.map(\.id.number) ?? []
    }

    fileprivate func committed(_ wanted: EnsembleSpec) async throws -> Membership? {
        let session = EnsembleSession(
            EnsembleAccess(
                try ConnectString(of: spec.servers + wanted.servers, in: wanted),
                state.credential, of: folder))
        let members = await session.committed()
        await session.close()
        return members
    }
}

extension EnsembleSpec {
    /// Takes over the roles and addresses of the committed configuration, and with `groups` also
    /// groups and weights.
    ///
    /// - Returns: Whether anything changed.
    @discardableResult
    mutating func adoptPlaces(of committed: Membership, groups: Bool = false) -> Bool {
        let before = servers
        for member in committed.members {
            guard let place = servers.firstIndex(where: { $0.id == member.id.number }) else {
                continue
            }
            servers[place].isObserver = member.role == .observer
            // With ssh, `host` tells the launcher where the files are; it is not the member's
            // address.
            if runtime != .ssh { servers[place].host = member.quorum.host.description }
            servers[place].ports.quorum = Int(member.quorum.port)
            servers[place].ports.election = Int(member.election.port)
            if let client = member.client { servers[place].ports.client = Int(client.port) }
            guard groups else { continue }
            servers[place].group =
                committed.groups.sorted { $0.key < $1.key }
                .first { $0.value.contains(member.id) }.map { Int($0.key) }
            let isWeighted = servers[place].weight != nil
            let weight = committed.weights[member.id].map { Int($0) }
            servers[place].weight = weight ?? (isWeighted && committed.isHierarchical ? 1 : nil)
        }
        return servers != before
    }
}
