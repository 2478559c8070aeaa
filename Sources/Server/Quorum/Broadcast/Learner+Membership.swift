import AviaryMutants
import AviaryRecords
import Configuration

// Changes of the configuration, on the learner. The leader says when one is in force and which
// server leads from then on; the learner goes there without an election.

extension Learner {
    /// Returns whether a proposal may be logged; if not, leaves this leader.
    ///
    /// An unreadable transaction would stop this server when it is committed, and at every later
    /// start. And a server that acknowledges a membership change without knowing the new members
    /// would count the votes of former ones.
    mutating func isSound(_ proposal: Proposal, _ context: inout PeerContext) -> Bool {
        guard context.isReadable(proposal) else {
            context.health.note("it received a damaged proposal from the leader", now: context.now)
            endAndRest(
                .violation(.damagedProposal(zxid: proposal.zxid, size: proposal.bytes.count)),
                &context)
            return false
        }
        guard context.settings.reconfigEnabled else { return true }
        do throws(MembershipProblem) {
            _ = try proposal.readMembership()
            return true
        } catch {
            endAndRest(.unreadableChange(zxid: proposal.zxid, problem: error.message), &context)
            return false
        }
    }

    /// Handles a commit that puts a configuration in force, before its transaction is delivered.
    mutating func receivedActivation(
        _ zxid: Zxid, _ activation: Activation?, _ context: inout PeerContext
    ) {
        if hasEnded || zxid <= context.history.delivered { return }
        guard let activation, context.history.tail.first?.zxid == zxid,
            let proposal = context.history.deliverFirst()
        else {
            end(.violation(.activationGap(zxid: zxid, last: context.history.delivered)))
            return
        }
        if let membership = proposal.membership {
            announceFiles(&context) { $0.activate(membership) }
        }
        context.effects.addLocal(.deliver(proposal))
        observers?.committed(proposal, activation, &context)
        if activation.leader != leader || context.isObserver != isObserver {
            succession = Succession(leader: activation.leader, zxid: zxid)
            end(.successorLeads(successor: activation.leader))
        }
    }

    /// Remembers the configuration of the last committed proposal in `pending`, if it has one.
    mutating func noteActivation() {
        guard !Mutant.activationMissed.isOn, let membership = pending.lastCommitted?.membership
        else { return }
        memberships.committed(membership)
    }

    /// Handles UPTODATE: the leader's configuration is in force, if it belongs to the leader's
    /// history.
    ///
    /// A configuration that was only proposed when the history was offered gets a commit of its own
    /// later.
    mutating func activateOffered(_ epoch: Epoch, _ context: inout PeerContext) {
        let last = max(epoch.start, context.history.delivered)
        guard let membership = memberships.newest(through: last) else { return }
        let formerPlace = context.quorumEndpoints(of: leader)
        context.activate(membership)
        guard context.quorumEndpoints(of: leader) == formerPlace else {
            end(.leaderAddressChanged)
            return
        }
        if context.isObserver != isObserver {
            succession = Succession(leader: leader, zxid: Zxid(membership.version))
            end(.roleChanged)
        }
    }
}
