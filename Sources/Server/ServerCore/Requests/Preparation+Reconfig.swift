import AviaryJute
import AviaryRecords
import Configuration
import Tree

/// The state of the leader that a change of the configuration is checked against.
struct MembershipState {
    /// The configuration in force.
    let committed: Membership
    /// The last proposed configuration.
    ///
    /// It is the same as `committed` if no change is in progress.
    let lastSeen: Membership
    /// The fewest voters that a configuration may have.
    let voterCountMin: Int
    /// Whether enough voters of a configuration follow this leader for it to come into force.
    let canActivate: (Membership) -> Bool
    /// Makes another server the leader after the next change.
    ///
    /// Returns false if that is not possible.
    let handOver: (ServerID, _ keepsMembers: Bool) -> Bool
    /// Logs the details that the error code does not contain.
    let explain: (String) -> Void
}

extension Preparation {
    static let configurationPath: Path = "/zookeeper/config"
    /// The most bytes of a change.
    ///
    /// A larger one is never needed, and would only keep the leader busy.
    private static let changeSizeMax = 1 << 16

    /// Returns the transaction of a reconfig.
    ///
    /// It contains the whole next configuration, whose version is the zxid.
    ///
    /// The first failed check decides the error, in the order of Apache ZooKeeper.
    func prepareReconfig(
        _ request: ReconfigRequest, _ context: Context
    ) throws(ErrorCode) -> TransactionBody {
        guard reconfigEnabled else { throw .reconfigDisabled }
        guard let state = context.membership else { throw .unimplemented }
        guard state.lastSeen.version == state.committed.version else { throw .reconfigInProgress }
        guard request.version == -1 || request.version == state.lastSeen.version else {
            throw .badVersion
        }
        var (next, successor) = try wanted(request, state)
        try require(next, after: state)
        let keepsMembers = next == state.committed
        next.version = context.zxid.rawValue
        // All servers read the configuration from its text, so the text must give the same
        // configuration.
        guard (try? Membership(text: Array(next.text.utf8))) == next else {
            state.explain("reconfig: the configuration cannot be written as text")
            throw .badArguments
        }
        guard state.canActivate(next) else {
            if next.hasSecureClients, !state.committed.hasSecureClients {
                state.explain(
                    "reconfig: the first TLS port in a server's line needs a quorum, and every "
                        + "follower must be able to read it. ZooKeeper 3.9 cannot. 3.10 can, but "
                        + "does not say so: if all others run 3.10, make one of them the leader "
                        + "and try again")
            }
            throw .newConfigNoQuorum
        }
        let znode = try existing(Preparation.configurationPath, context)
        try require(.write, on: znode, context)
        if let successor, !next.isVoter(successor) || !state.handOver(successor, keepsMembers) {
            state.explain("reconfig: server \(successor) leads already, or is no voting follower")
            throw .newConfigNoQuorum
        }
        return .reconfig(
            Preparation.configurationPath, data: Array(next.text.utf8), version: -1)
    }

    /// Returns the configuration that a request describes, and the server that should lead then.
    private func wanted(
        _ request: ReconfigRequest, _ state: MembershipState
    ) throws(ErrorCode) -> (next: Membership, successor: ServerID?) {
        let size = [request.members, request.joining, request.leaving].reduce(0) {
            $0 + ($1?.bytes.count ?? 0)
        }
        guard size <= Preparation.changeSizeMax else {
            state.explain("reconfig: \(size) bytes; the limit is \(Preparation.changeSizeMax)")
            throw .badArguments
        }
        do throws(MembershipProblem) {
            if let members = request.members, !members.bytes.isEmpty {
                let wanted = try MembershipReplacement(members.description)
                return (wanted.membership ?? state.lastSeen, wanted.leader)
            }
            let next = try state.lastSeen.changed(
                joining: request.joining?.description, leaving: request.leaving?.description)
            return (next, nil)
        } catch {
            state.explain("reconfig: \(error.message)")
            throw .badArguments
        }
    }

    /// Refuses members that this ensemble cannot have.
    ///
    /// Existing members with invalid ids do not matter. Servers that run Apache ZooKeeper can have
    /// created such an ensemble: it must still be able to change, above all to remove these
    /// members.
    private func require(_ next: Membership, after state: MembershipState) throws(ErrorCode) {
        if !severalAddressesEnabled, let member = next.members.first(where: { !$0.further.isEmpty })
        {
            state.explain("reconfig: server.\(member.id) \(Member.needsKey)")
            throw .badArguments
        }
        let staying = state.lastSeen.members.map(\.id).filter { next.member($0) != nil }
        if let refusal = ServerID.refusal(
            of: next.members.map(\.id), joining: staying, extendedTypesEnabled: extendedTypesEnabled
        ) {
            state.explain("reconfig: \(refusal)")
            throw .badArguments
        }
        func strays(_ members: Membership) -> Set<ServerID> {
            Set(members.groups.values.joined()).subtracting(members.voters)
        }
        // Apache ZooKeeper cannot read such a list.
        if let id = strays(next).subtracting(strays(state.lastSeen)).min() {
            state.explain("reconfig: server \(id) is in a group, but is no participant")
            throw .badArguments
        }
        guard next.voters.count >= state.voterCountMin else {
            state.explain(
                "reconfig: \(next.voters.count) voters, but \(state.voterCountMin) are needed"
                    + (state.voterCountMin > 1 ? "; see standaloneEnabled" : ""))
            throw .badArguments
        }
    }
}
