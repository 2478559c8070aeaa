internal import AviaryRecords
internal import Configuration
import Messages
internal import ServerHosts
internal import Specs

// Checks of the members, of the quorum, and of the right to change the members.

extension Doctor {
    func examineMembers() -> [Finding] {
        var findings = examineQuorum()
        findings += facts.advertised.map(examineClientAddresses) ?? []
        guard let committed = facts.committed else { return findings }
        for member in facts.wanted.members {
            guard let actual = committed.member(member.id) else {
                findings.append(
                    drift("not-a-member", member.id, "is in the spec but not in the ensemble"))
                continue
            }
            if actual.role != member.role {
                findings.append(
                    drift(
                        "role-differs", member.id,
                        "is \(word(actual.role)), but the spec says \(word(member.role))"))
            } else if !actual.isAt(member) {
                findings.append(
                    drift(
                        "address-differs", member.id,
                        "is at \(actual.quorum), but the spec says \(member.quorum)"))
            } else if let client = member.client, let known = actual.client,
                known.port != client.port
            {
                findings.append(
                    drift(
                        "address-differs", member.id,
                        "serves clients at port \(known.port), but the spec says \(client.port)"))
            }
        }
        for member in committed.members where facts.wanted.member(member.id) == nil {
            findings.append(
                drift(
                    "not-in-spec", member.id, "is in the ensemble but not in the spec",
                    remedy: isStranger(member.id)
                        ? command(.remove, "\(member.id)")
                            ++ "   # or apply a spec that contains it"
                        : nil
                ))
        }
        return findings
    }

    private func examineClientAddresses(_ committed: Membership) -> [Finding] {
        let missing = committed.members.filter { $0.client == nil && $0.secureClient == nil }
        guard !missing.isEmpty, missing.count < committed.members.count else { return [] }
        return [
            Finding(
                "client-addresses-partial", .warning,
                "the list of members has no client address for \(named(missing.map { Int($0.id.rawValue) })), so Curator dials only the others",
                remedy:
                    "\(run: .apply, "SPEC", "--credential", "FILE")   # adds them; \(run: .import, "HOST:PORT,…") makes a spec"
            )
        ]
    }

    /// Whether the launcher does not know this server.
    ///
    /// If the user has named a spec, the spec says which servers stay.
    private func isStranger(_ id: ServerID) -> Bool {
        facts.specFile == nil && !facts.servers.contains { Int64($0.id) == id.rawValue }
    }

    private func drift(
        _ code: String, _ id: ServerID, _ text: String, remedy: Message? = nil
    ) -> Finding {
        guard !facts.isOfAddress else {
            let text = text.replacing("the spec", with: "the list of members")
            return Finding(
                code, .warning, server: Int(id.rawValue), "server \(id) \(text)",
                remedy: byHand(
                    "the servers have different server.N lines. Give all the same, and restart them one by one"
                ))
        }
        return Finding(
            code, .warning, server: Int(id.rawValue), "server \(id) \(text)",
            remedy: remedy ?? "\(command(.apply))   # first, to see what it does: \(command(.plan))"
        )
    }

    private func word(_ role: MemberRole) -> String {
        role == .participant ? "a participant" : "an observer"
    }

    /// How many servers may still fail.
    var margin: QuorumMargin {
        let serving = facts.servers.filter { $0.mode != nil }.map(\.id) + facts.atUnknownPorts
        return QuorumMargin(
            facts.committed ?? facts.wanted, synced: Set(serving.map { ServerID(Int64($0)) }))
    }

    private func examineQuorum() -> [Finding] {
        guard !facts.isPlanned else { return [] }
        guard facts.outOfSight.isEmpty else {
            return [
                Finding(
                    "servers-unchecked", .warning,
                    "the ensemble serves, but the names of its members do not resolve here, so the doctor has not checked \(named(facts.outOfSight))",
                    remedy:
                        "\(run: .doctor, "HOST:PORT,HOST:PORT,…")   # with the published ports of all servers"
                )
            ]
        }
        var findings: [Finding] = []
        if !facts.atUnknownPorts.isEmpty {
            findings.append(
                Finding(
                    "servers-unchecked", .hint,
                    "the doctor has not checked \(named(facts.atUnknownPorts)): the list of members has no client address that leads there",
                    remedy:
                        "\(run: .doctor, "HOST:PORT,HOST:PORT,…")   # with the ports of all servers"
                ))
        }
        let members = facts.committed ?? facts.wanted
        let margin = margin
        let isAnySupposedToRun = facts.servers.contains { $0.isRunning }
        let isLed = facts.servers.contains { ["leader", "follower"].contains($0.mode) }
        if facts.isQuorumUnknown, isLed, margin.mayFail == nil {
            findings.append(
                Finding(
                    "quorum-unknown", .warning,
                    "a majority serves, but too few servers can be asked from here to tell how many may fail",
                    remedy: command(.status) ++ "   # after you have corrected that"))
        } else if facts.isQuorumUnknown, !isLed, !isDataOfMajorityLost {
            findings.append(
                Finding(
                    "quorum-unknown", .error,
                    "too few servers can be asked from here; other clients may get answers",
                    remedy: command(.status)
                        ++ "   # after you have corrected that. For lost servers, see Guides/EMERGENCY.md"
                )
            )
        } else if isAnySupposedToRun || isDataOfMajorityLost, margin.mayFail == nil {
            findings.append(
                Finding(
                    "no-quorum", .error, "No majority: clients get no answers. \(margin.text)",
                    remedy: bringBackMajority))
        } else if isAnySupposedToRun, margin.mayFail == 0, members.voters.count > 2 {
            findings.append(
                Finding(
                    "no-margin", .warning, "no further server may fail: \(margin.text)",
                    remedy: bringBack))
        }
        // Without a majority, the members cannot be changed anyway.
        return margin.mayFail == nil ? findings : findings + examineParity(members)
    }

    /// Whether the servers that still have data are no quorum.
    var isDataOfMajorityLost: Bool {
        // During a restore, a server can be without data for a moment.
        guard facts.hasBegun, !facts.isPlanned, !facts.isRestoreInterrupted else { return false }
        return !isQuorum(without: \.hasLostData)
    }

    func isQuorum(without isLost: (ServerFacts) -> Bool) -> Bool {
        let members = facts.committed ?? facts.wanted
        let lost = Set(facts.servers.filter(isLost).map { ServerID(Int64($0.id)) })
        return QuorumMargin(members, synced: Set(members.voters).subtracting(lost)).mayFail != nil
    }

    private func examineParity(_ members: Membership) -> [Finding] {
        let voters = members.voters.count
        // While a spec is checked, its reader reports this.
        guard facts.specFile == nil, !members.isHierarchical, voters > 0, voters % 2 == 0 else {
            return []
        }
        return [
            Finding(
                "even-participants", .warning,
                EnsembleSpec.costOfEven(voters),
                remedy: facts.canGrow
                    ? command(.scale, "\(voters + 1)")
                    : editSpec("one participant more, or one fewer"))
        ]
    }

    // MARK: The right to change the members

    func examineOperator() -> [Finding] {
        var findings: [Finding] = []
        // The settings of a server whose host does not answer are unknown.
        let known = facts.servers.filter { $0.hasConfiguration && $0.unreachable == nil }
        let isDynamic = known.contains { $0.settings.reconfigEnabled }
        let hasSuper = known.allSatisfy { $0.settings.access.superDigest != nil }
        let skips = known.filter(\.settings.access.skipsACLs)
        if isDynamic, !hasSuper, skips.isEmpty, !facts.isPlanned, facts.credentialFile != nil {
            findings.append(
                Finding(
                    "reconfig-forbidden", .warning,
                    "reconfigEnabled is true, but not every server knows the credential that may "
                        + "change the members",
                    remedy: command(.roll) ++ "   # each server restarts and learns it"))
        }
        if !skips.isEmpty {
            findings.append(
                Finding(
                    "acl-skipped", .warning,
                    "skipACL is on: every client may change everything, also the members",
                    remedy: mend("skipACL", of: skips, "remove skipACL from config")))
        }
        if facts.credentialFile == nil, !facts.isPlanned, !facts.isExternal {
            findings.append(
                Finding(
                    "credential-missing", .warning,
                    "the administrator's password is missing: the members cannot be changed without a "
                        + "new one",
                    remedy: command(.apply)
                        ++ "   # creates one, and each server restarts to learn it"))
        }
        if facts.isCredentialPublic, let file = facts.credentialFile {
            findings.append(
                Finding(
                    "credential-public", .error,
                    "other users can read the administrator's password, \(file)",
                    remedy: "chmod 600 \(file)", repair: .makePrivate(file)))
        }
        for server in known where !canBeAsked(server) {
            findings.append(
                Finding(
                    "words-hidden", .warning, server: server.id,
                    "server \(server.id) does not answer srvr, mntr and conf: its state is hidden",
                    remedy: mend(
                        "4lw.commands.whitelist", of: [server],
                        "add them to 4lw.commands.whitelist, under config"))
            )
        }
        if facts.openFilesMax < 4096 {
            findings.append(
                Finding(
                    "files-limited", .warning,
                    "a server may open only \(facts.openFilesMax) files, and each client "
                        + "needs one",
                    remedy: facts.isPlanned
                        ? "# raise the hard limit that 'ulimit -Hn' shows, before \(run: .up)"
                        : "\(command(.roll))   # in a shell where 'ulimit -Hn' is higher: servers take that limit at their start"
                ))
        }
        if facts.isChangeInterrupted {
            findings.append(
                Finding(
                    "change-interrupted", .warning, "a change was interrupted and is not complete",
                    remedy: "\(command(.apply))   # continues it; "
                        ++ "\(run: .apply, "--abandon", "-e", facts.ensemble) gives it up"))
        }
        return findings
    }

    private func canBeAsked(_ server: ServerFacts) -> Bool {
        guard let list = server.settings.fourLetterWords else { return false }
        let words = list.split(separator: ",").map { $0.filter { $0 != " " } }
        return words.contains("*") || ["mntr", "conf"].allSatisfy { words.contains($0) }
    }
}
