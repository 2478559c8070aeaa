package import AviaryRecords
import Configuration
import Formats
import Quorum
import Storage
import Tree

// The answers to the commands of the AdminServer. Their fields are the same as in Apache ZooKeeper.

extension Replica {
    /// Begins the JSON of a command that lists connections, sessions or watches.
    ///
    /// Returns nil for all that `administer` answers, and takes the same arguments.
    package func listing(
        _ command: AdminCommand, _ parameters: [String: String] = [:],
        isAdministrator: Bool = false, identities: [Identity] = [], _ now: Moment
    ) -> LongText? {
        self.now = now
        let isAboutRecords = isAdministrator && parameters["records"] != nil
        guard command.showsSessions || command == .stats, hasService || !command.needsService,
            command != .connections || !isAboutRecords && parameters["identities"] == nil
        else { return nil }
        var fields: [TextPiece]
        if command == .stats {
            fields = report.serverFields.map { .field($0, depth: 1) } + report.connectionFields(nil)
        } else {
            let seesAll = isAdministrator || settings.keys.admin.trustsRootACL
            fields = report.clientFields(
                command, SessionNames(secret: isAdministrator ? nil : seed)
            ) {
                [self] paths in
                guard !seesAll else { return paths }
                var visibility = Visibility(of: self, for: identities)
                return paths.filter { visibility.path($0) == $0 }
            }
            if !isAdministrator { fields.append(.field(SessionNames.note, depth: 1)) }
        }
        fields += AdminAnswer().lastFields(command: command.name).map { .field($0, depth: 1) }
        return LongText(
            .object(TextPiece.Series(fields) { $0 }, depth: 0), sliceSize: settings.shares.sliceSize
        )
    }

    /// Answers a command, except a `listing`, `snapshot` and `restore`, which have their own functions.
    ///
    /// `isAdministrator`: whether the answer may contain session ids and addresses. `identities`: those
    /// of the caller.
    package func administer(
        _ command: AdminCommand, _ parameters: [String: String] = [:],
        isAdministrator: Bool = false, identities: [Identity] = [], _ now: Moment
    ) -> AdminAnswer {
        self.now = now
        guard hasService || !command.needsService else {
            return .notServing
        }
        if command == .connections, isAdministrator, let number = parameters["records"] {
            return AdminAnswer(recordFields(from: Int64(number) ?? 0))
        }
        if command == .connections, parameters["identities"] != nil {
            return AdminAnswer(
                isAdministrator
                    ? identityFields(withUses: parameters["uses"] != nil)
                    : [JSONValue.Field("policy", .null)])
        }
        switch command {
        case .ruok, .restore, .snapshot: return AdminAnswer()
        case .setTraceMask: return setTraceMask(parameters["traceMask"])
        case .shedConnections: return shedConnections(parameters["percentage"], identities)
        case .leader: return report.leaderAnswer
        case .connectionStatReset:
            for connection in clients.unordered { connection.statistics.reset() }
            return AdminAnswer()
        case .statReset:
            resetStatistics()
            return AdminAnswer()
        case .observerConnectionStatReset:
            peer?.resetObserverFigures()
            return AdminAnswer()
        case .serverStats: return AdminAnswer(report.serverFields)
        case .top:
            return usageAnswer(parameters, for: identities, isAdministrator: isAdministrator)
        case .zabState: return AdminAnswer(report.zabFields)
        default: return AdminAnswer(report.fields(command))
        }
    }

    /// Disconnects a part of the clients, chosen at random.
    ///
    /// Their sessions continue on the servers that they try next. So the clients of an ensemble
    /// spread over its servers again, for example after a restart.
    private func shedConnections(_ text: String?, _ caller: [Identity]) -> AdminAnswer {
        guard let percentage = text.flatMap({ Int($0) }), (0...100).contains(percentage) else {
            return AdminAnswer(
                error: "a body such as {\"percentage\": 25} is needed, with a number from 0 to 100",
                status: 400)
        }
        var random = SeededGenerator(
            seed: seed ^ UInt64(bitPattern: now.monotonicMilliseconds))
        let all = clients.sorted.filter { $0.state == .established }
        // The remainder decides at random too: otherwise 10% of five clients would never be one.
        let count = (all.count * percentage + random.below(100)) / 100
        for connection in all.shuffled(using: &random).prefix(count) { close(connection, .shed) }
        log(.info, "Disconnected \(count) of \(all.count) clients for \(administrator(caller))")
        settle()
        return AdminAnswer([
            JSONValue.Field("connections_shed", .number(count)),
            JSONValue.Field("percentage_requested", .number(percentage)),
        ])
    }

    private func setTraceMask(_ text: String?) -> AdminAnswer {
        guard let text else {
            return AdminAnswer(error: "setTraceMask requires long traceMask argument")
        }
        guard let mask = Int64(text) else {
            return AdminAnswer(error: "setTraceMask requires long traceMask argument, got \(text)")
        }
        statistics.traceMask = mask
        return AdminAnswer([JSONValue.Field("tracemask", .number(mask))])
    }
}
