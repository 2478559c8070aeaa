// Ensembles as values, for tests of the planner.

import AviaryJute
import AviaryRecords

@testable import EnsemblePlan

/// Returns `server.ID` with the ports that match its id, or those that match `place`.
func member(_ id: Int64, _ role: MemberRole = .participant, place: Int64? = nil) -> Member {
    let offset = UInt16(place ?? id)
    return Member(
        id: ServerID(id), quorum: Endpoint(host: "localhost", port: 2887 + offset),
        election: Endpoint(host: "localhost", port: 3887 + offset),
        client: Endpoint(host: "0.0.0.0", port: 2180 + offset), role: role)
}

func members(_ ids: [Int64], observers: [Int64] = [], version: Int64 = 0) -> Membership {
    Membership(
        version: version,
        members: ids.map { member($0) } + observers.map { member($0, .observer) })
}

func goal(_ members: Membership) -> ChangeGoal { ChangeGoal(members: members) }

/// Returns a state in which all members run and are up to date, and `leader` leads.
func running(_ committed: Membership, leader: Int64) -> EnsembleView {
    EnsembleView(
        committed: committed,
        servers: committed.members.map { member in
            ObservedServer(
                id: member.id, isRunning: true,
                mode: member.id == ServerID(leader)
                    ? .leader : member.role == .observer ? .observer : .follower,
                isSynced: true, files: .member)
        })
}

/// Returns the same state, but the servers in `dead` do not run.
func running(_ committed: Membership, leader: Int64, dead: [Int64]) -> EnsembleView {
    var view = running(committed, leader: leader)
    for id in dead {
        view.update(ServerID(id)) { server in
            server.isRunning = false
            server.mode = nil
            server.isSynced = false
        }
    }
    return view
}

/// Returns the steps as words, such as `add 4`.
func words(_ plan: ChangePlan?) -> [String] {
    guard let plan else { return ["no plan"] }
    return plan.entries.map { entry in
        [entry.step.name, entry.step.server.map { String($0.rawValue) }].compactMap { $0 }
            .joined(separator: " ")
    }
}

/// Returns the steps without the waits, which follow most of them.
func deeds(_ plan: ChangePlan?) -> [String] { words(plan).filter { !$0.hasPrefix("await") } }
