import AviaryRecords
import DataHistory
import Formats
import Messages
import Salvage
import ServerProbes
package import Storage
import SystemCalls

/// Writes the history of an ensemble that the launcher has not started into new directories.
package struct ExternalRecovery {
    private let servers: NamedServers
    private let report: DataLossReport
    private let request: RecoveryRequest
    private let output: RecoveryOutput
    /// What the recovery keeps, and what may be missing.
    package let text: DataLossText

    /// Decides what the disks of the named servers allow, and says when the new data needs `--above`.
    package init(_ request: RecoveryRequest, _ output: RecoveryOutput) throws {
        var servers = try NamedServers(request.data, output)
        for path in request.copies { try servers.add(copy: path) }
        if let members = request.restarted { servers.add(members) }
        guard servers.members != nil else {
            throw LauncherError(
                .wrong,
                "the data does not say which servers are members. Name the zoo.cfg of a server "
                    + "instead of its directory")
        }
        (self.servers, self.request, self.output) = (servers, request, output)
        let answers = request.isCopy ? NamedServers.Answers() : servers.ask()
        let disaster = LostMajority(
            inForce: servers.inForce, remains: servers.disks.remains, isServing: answers.isServing,
            answering: request.restarted == nil ? Set(answers.running.keys) : [])
        do throws(LostMajority.Refusal) {
            report =
                try request.isCopy
                ? disaster.reportOfCopy() : disaster.report(without: request.lost)
        } catch {
            throw RecoveryRefusal(
                problems: servers.disks.problems, request: request, isManaged: false,
                openPorts: answers.running
            ).error(error)
        }
        if let (server, place) = answers.silent.min(by: { $0.key < $1.key }) {
            throw LauncherError(
                "server \(server) accepts connections at \(place), but does not say whether it "
                    + "serves clients. Stop it. Or, if it needs TLS, name a client's settings in "
                    + ClientSecurity.variable)
        }
        text = DataLossText(report, servers.disks)
        guard request.above == nil, request.restarted == nil else { return }
        RestoredEpochs(in: request.home, at: WallClock.milliseconds()).advise(
            for: Epoch(restoringAfter: servers.disks.latestEpoch, at: 0),
            if: "other servers have been restored or recovered since these files were written",
            output)
    }

    /// Writes the history into the empty data directories, and says what the operator does next.
    package func write() throws {
        let history = try history()
        for path in request.into {
            try history.write(
                to: DataDirectories(data: Files.absolute(path)), in: POSIXFileSystem())
            output.show("recovered into \(path)")
        }
        output.note(nextSteps)
    }

    /// Writes the history into the directories of one server.
    package func write(to directories: DataDirectories) throws {
        try history().write(to: directories, in: POSIXFileSystem())
    }

    private func history() throws -> Continuation {
        guard report.isComplete || request.isLossAccepted else {
            throw LauncherError(
                "nothing was written. To continue without these writes: \(request.acceptingLoss)"
                    as Message)
        }
        let best = servers.disks.remains[report.source]
        let source = servers.disks.sources[report.source]
        guard let snapshot = best.snapshot else {
            throw LauncherError("\(source.name) has no snapshot")
        }
        let now = WallClock.milliseconds()
        let restored = RestoredEpochs(in: request.home, at: now)
        let history = try Continuation(
            source.place, from: snapshot, to: report.last,
            after: max(servers.disks.latestEpoch, request.above?.epoch ?? .zero),
            endedSessions: report.endsSessions ? best.sessions : [], at: now,
            epochOfOthers: restored.latest)
        if request.restarted == nil { restored.rememberIfPossible(history.nextEpoch, output) }
        return history
    }

    private var nextSteps: Message {
        let former = request.lost.sorted().map(\.description).joined(separator: " and ")
        let digits = String(UInt64.random(in: .min ... .max), radix: 16)
        let name = servers.identity?.split(separator: ".").first
        let line = name.map { " Give them a new name: aviary.ensemble=\($0).\(digits)" } ?? ""
        let free = (servers.members?.members.map(\.id.rawValue).max() ?? 0) + 1
        return """
            Next:
            1. Stop the servers that are left. Never start server \(former) with its old data again.
            2. Give each server of the new ensemble a copy of \(ShellWord.quoted(request.into[0])) as its \
            dataDir, with its own id: echo ID > DATA_DIR/myid
               A server in the place of a lost one needs an id that none had before: \(free) or higher.
            3. In each zoo.cfg, list the new servers only, without dynamicConfigFile.\(line)
            4. Start them. A leader of Aviary lets no server with the former data join.
            """
    }
}
