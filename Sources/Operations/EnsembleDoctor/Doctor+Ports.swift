// The ports between servers. A fault there shows only at the next election.

import AviaryRecords
import Configuration
import Ensembles
import Messages
import ServerHosts
import Specs

extension Doctor {
    /// Returns a finding for each serving voter that the others could not elect or follow.
    static func peerPorts(of ensemble: ManagedEnsemble, _ facts: DoctorFacts) -> [Finding] {
        guard let committed = facts.committed else { return [] }
        let modes = facts.servers.reduce(into: [Int: String]()) { $0[$1.id] = $1.mode }
        let voters = ensemble.servers.filter {
            ["leader", "follower"].contains(modes[$0.server.id]) && $0.host.problem == nil
        }
        let faults = voters.compactMap { files in
            committed.member(ServerID(Int64(files.server.id))).flatMap {
                fault(of: files, $0, leads: modes[files.server.id] == "leader", voters)
            }
        }
        // In an election, ports open and close.
        guard !faults.isEmpty, let leader = ensemble.status().leader, modes[leader.id] == "leader"
        else { return [] }
        let sound = voters.map(\.server.id).filter { id in !faults.contains { $0.server == id } }
        let mayFail = QuorumMargin(committed, synced: Set(sound.map { ServerID(Int64($0)) }))
            .mayFail
        return faults.map { fault in
            var finding = fault
            finding.text +=
                ". Without such servers, \(mayFail.map { "\($0) may fail" } ?? "there is no majority")"
            return finding
        }
    }

    private static func fault(
        of files: ServerFolder, _ member: Member, leads: Bool, _ voters: [ServerFolder]
    ) -> Finding? {
        let id = files.server.id
        // Its followers prove the quorum port of a leader.
        let ports = ([member.election] + (leads ? [] : [member.quorum])).map { Int($0.port) }
        let others = voters.filter { $0.server.id != id }
        for (from, results) in others.dial(member.quorum.host.description, ports: ports) {
            for (index, result) in (results ?? []).enumerated() {
                // Only a leader listens at its quorum port.
                guard result != (index == 0 ? .accepted : .refused) else { continue }
                let (port, name) = (ports[index], index == 0 ? "election" : "quorum")
                guard result == .accepted else {
                    return Finding(
                        "port-unreachable", .error, server: id,
                        "server \(from.id) cannot reach the \(name) port of server \(id), "
                            + "\(member.quorum.host):\(port) (\(result.text)), so an election can fail",
                        remedy:
                            "sudo iptables-save   # on both hosts; open that port, or choose another one in the spec"
                    )
                }
                // A proxy can accept connections for a port that is free.
                guard files.host.taken(files.server.ports).contains(where: { $0.port == port })
                else { continue }
                return Finding(
                    "port-taken", .error, server: id,
                    "another program has the quorum port of server \(id), \(port), so that server cannot lead",
                    remedy: "ss -tanp sport = :\(port)   # shows the program; stop it")
            }
        }
        return nil
    }
}
