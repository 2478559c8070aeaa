import AviaryRecords
import DataHistory
import Ensembles
import Formats
import Messages
import Salvage
import ServerHosts
import Specs
import Storage

/// Writes the history of an ensemble that the launcher has not started into new directories.
struct ExternalRecovery {
    let servers: NamedServers
    let report: DataLossReport

    /// Decides what the disks of these servers allow.
    init(_ servers: NamedServers, without lost: Set<ServerID>, command: String) throws {
        guard servers.members != nil else {
            throw LauncherError(
                .wrong,
                "the data does not say which servers are members. Name the zoo.cfg of a server "
                    + "instead of its directory")
        }
        self.servers = servers
        let (isServing, answering) = servers.ask()
        let disaster = LostMajority(
            inForce: servers.inForce, remains: servers.disks.remains, isServing: isServing,
            answering: answering)
        do throws(LostMajority.Refusal) {
            report = try disaster.report(without: lost)
        } catch {
            throw RecoveryRefusal(
                problems: servers.disks.problems, command: command, isManaged: false
            ).complaint(error)
        }
    }

    /// Says when the new data needs `--above`.
    func advise(_ seen: SeenOptions, _ home: EnsembleHome) {
        seen.advise(
            for: Epoch(restoringAfter: servers.disks.latestEpoch, at: 0),
            RestoredEpochs(in: home, at: Int64(MachineProbe.time * 1000)),
            if: "other servers have been restored or recovered since these files were written")
    }

    /// Writes the history into empty data directories, above the zxid that the user has named.
    func write(into paths: [String], above seen: SeenOptions, _ home: EnsembleHome) throws {
        let best = servers.disks.remains[report.source]
        let source = servers.disks.sources[report.source]
        guard let snapshot = best.snapshot else {
            throw LauncherError("\(source.name) has no snapshot")
        }
        let now = Int64(MachineProbe.time * 1000)
        let restored = RestoredEpochs(in: home, at: now)
        let history = try Continuation(
            source.place, from: snapshot, to: report.last,
            after: max(servers.disks.latestEpoch, seen.epoch),
            endedSessions: report.endsSessions ? best.sessions : [], at: now,
            epochOfOthers: restored.latest)
        restored.rememberIfPossible(history.nextEpoch)
        for path in paths {
            let directories = DataDirectories(data: Program.absolute(path))
            try history.write(to: directories, in: POSIXFileSystem())
            Program.showAndGoOn("recovered into \(path)")
        }
    }

    /// What the operator does next.
    func nextSteps(_ paths: [String], without lost: Set<ServerID>) -> String {
        let former = lost.sorted().map(\.description).joined(separator: " and ")
        let digits = String(UInt64.random(in: .min ... .max), radix: 16)
        let name = servers.identity?.split(separator: ".").first
        let line = name.map { " Give them a new name: aviary.ensemble=\($0).\(digits)" } ?? ""
        let free = (servers.members?.members.map(\.id.rawValue).max() ?? 0) + 1
        return """
            Next:
            1. Stop the servers that are left. Never start server \(former) with its old data again.
            2. Give each server of the new ensemble a copy of \(ShellWord.quoted(paths[0])) as its \
            dataDir, with its own id: echo ID > DATA_DIR/myid
               A server in the place of a lost one needs an id that none had before: \(free) or higher.
            3. In each zoo.cfg, list the new servers only, without dynamicConfigFile.\(line)
            4. Start them. A leader of Aviary lets no server with the former data join.
            """
    }
}
