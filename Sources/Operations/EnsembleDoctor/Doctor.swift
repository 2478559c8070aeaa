import Messages
internal import ServerHosts

/// Finds the problems of an ensemble: it takes facts and returns findings.
///
/// Each check is a function, in a file named after its subject. A check uses nothing except the
/// facts, so a test can create every fault.
package struct Doctor: Sendable {
    let facts: DoctorFacts

    /// Returns all findings: errors first, then by server.
    package static func examine(_ facts: DoctorFacts) -> [Finding] {
        var facts = facts
        if facts.isRestoreInterrupted {
            // The restore replaces damaged data.
            for index in facts.servers.indices { facts.servers[index].damage = nil }
        }
        let doctor = Doctor(facts: facts)
        if let finding = doctor.examineRecovery() { return [finding] }
        let known =
            doctor.examineTrees() + doctor.examineWarnings() + doctor.examineCertificates()
            + doctor.examineOpenPorts() + doctor.examineQuorumPorts() + doctor.examineRoot()
        var all = facts.servers.flatMap { doctor.examine($0) } + doctor.ofReachable.compareServers()
        all += doctor.examineClocks() + doctor.examineMembers() + doctor.examineOperator()
        all += doctor.examineBackups() + doctor.examineRestore()
        all += facts.obstacles.map { text in
            Finding(
                "cannot-start", .error, text,
                remedy: "\(run: .up, doctor.word(facts.specFile ?? ""))   # after you have "
                    ++ "corrected that")
        }
        let isLost = doctor.isDataOfMajorityLost
        let findings = (isLost ? doctor.withoutEmptyStarts(all) : all) + known
        return findings.enumerated().sorted { left, right in
            let order = { (finding: Finding) in
                isLost && finding.code == "no-quorum" || finding.code == "restore-interrupted"
                    ? (0, 0) : (finding.severity.rank, finding.server ?? Int.max)
            }
            let (first, second) = (order(left.element), order(right.element))
            return first == second ? left.offset < right.offset : first < second
        }.map(\.element)
    }

    /// Returns the findings without remedies that would start servers whose data is lost.
    ///
    /// Such servers could not help, and `recover` puts new ones in their places.
    private func withoutEmptyStarts(_ findings: [Finding]) -> [Finding] {
        let lost = Set(facts.servers.filter(\.hasLostData).map(\.id))
        return findings.map { finding in
            let isStart = finding.isStart
            // A finding without a server can concern several of them.
            let isEmptyStart =
                finding.server.map { lost.contains($0) && (isStart || finding.repair != nil) }
                ?? isStart
            guard isEmptyStart else { return finding }
            var finding = finding
            (finding.remedy, finding.repair) = (bringBackMajority, nil)
            return finding
        }
    }

    /// The same facts without the servers whose hosts do not answer: they cannot be compared.
    private var ofReachable: Doctor {
        var facts = facts
        facts.servers.removeAll { $0.unreachable != nil }
        return Doctor(facts: facts)
    }

    private func examine(_ server: ServerFacts) -> [Finding] {
        if let problem = server.unreachable {
            // Any other finding would be a guess, and the repair of a wrong guess can do damage.
            return [
                Finding(
                    "host-unreachable", .error, server: server.id,
                    "server \(server.id) cannot be checked: \(problem)",
                    remedy: command(.status) ++ "   # are the others enough? Then repair its host")
            ]
        }
        if facts.isPlanned {
            return examineText(server) + examineDirectories(server) + examineOwner(server)
                + examinePlace(server)
        }
        if facts.isExternal { return examinePlace(server) + examineProcess(server) }
        return examineProcess(server) + examineFiles(server) + examineDirectories(server)
            + examineOwner(server) + examineHistory(server) + examinePlace(server)
    }
}
