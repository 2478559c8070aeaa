// Checks of a server's data: directories, snapshots, epochs, and the disk.

import Messages
internal import ServerHosts

extension Doctor {
    /// With less free space, the disk is full soon.
    static let freeBytesMin: Int64 = 1 << 30
    /// If a sync takes longer, every write waits noticeably.
    static let syncMillisecondsMax = 20.0

    func examineDirectories(_ server: ServerFacts) -> [Finding] {
        let own = examineDirectory(server.data, of: server)
        guard server.logs.path != server.data.path else { return own }
        return own + examineDirectory(server.logs, of: server)
    }

    private func examineDirectory(_ directory: DirectoryFacts, of server: ServerFacts) -> [Finding]
    {
        guard directory.exists else {
            return [
                Finding(
                    "directory-missing", .error, server: server.id,
                    "\(directory.path) is missing: if its disk is not mounted, the server would "
                        + "start without its data",
                    remedy:
                        "mkdir -p \(word(directory.path))   # unless a disk must be mounted there",
                    repair: .makeDirectory(directory.path))
            ]
        }
        var findings: [Finding] = []
        if !directory.isWritable {
            findings.append(
                Finding(
                    "directory-read-only", .error, server: server.id,
                    "this user cannot write to \(directory.path)",
                    remedy:
                        "ls -ld \(word(directory.path))   # let this user write there, by chown, "
                        ++ "chmod or mount"))
        }
        if let free = directory.freeBytes, free < Doctor.freeBytesMin {
            findings.append(
                Finding(
                    "disk-full", free < Doctor.freeBytesMin / 16 ? .error : .warning,
                    server: server.id,
                    "only \(free >> 20) MiB are free at \(directory.path): a server stops when its "
                        + "disk is full",
                    remedy: facts.specFile == nil
                        ? command(.clean, [server.id]) ++ "   # deletes old snapshots and logs"
                        : "df -h \(word(directory.path))   # delete or move files to make room"))
        }
        if let sync = directory.syncMilliseconds, sync > Doctor.syncMillisecondsMax {
            findings.append(
                Finding(
                    "disk-slow", .warning, server: server.id,
                    "a sync \(sync == MachineProbe.syncTimeout ? "has not ended after" : "takes") "
                        + "\(Int(sync.rounded())) ms at \(directory.path): every write "
                        + "waits for a sync on a majority of the servers",
                    remedy: editSpec(
                        facts.isPlanned
                            ? "give server \(server.id) a dataLogDir on its own disk"
                            : "replace server \(server.id) by one with a new id and a dataLogDir "
                                + "on its own disk")))
        }
        return findings
    }

    /// Reports a restore that has given only some servers their new data.
    ///
    /// The next start of any server completes it.
    func examineRestore() -> [Finding] {
        guard facts.isRestoreInterrupted else { return [] }
        let stop: Message =
            facts.servers.contains(where: \.isRunning) ? "\(command(.down)) && " : ""
        return [
            Finding(
                "restore-interrupted", .error,
                "a restore was interrupted: some servers have the restored data, others the "
                    + "data from before",
                remedy: "\(stop)\(command(.up))   # completes the restore")
        ]
    }

    /// Reports a recovery that has given only some servers their new data and identity.
    ///
    /// Nothing else can be found out then: the best data looks like that of another ensemble.
    func examineRecovery() -> Finding? {
        guard let options = facts.openRecovery else { return nil }
        return Finding(
            "recovery-interrupted", .error,
            "a recovery was interrupted: some servers have their new data, others do not",
            remedy: command(.recover, options)
                ++ "   # the same command again completes it")
    }

    func examineHistory(_ server: ServerFacts) -> [Finding] {
        // The restore replaces this data.
        guard !facts.isRestoreInterrupted else { return [] }
        var findings: [Finding] = []
        if server.hasLog, !server.hasSnapshot {
            findings.append(
                Finding(
                    "snapshot-missing", .error, server: server.id,
                    "server \(server.id) has a log but no snapshot: it cannot start",
                    remedy: command(.replace, [server.id]) ++ "   # the new server copies the data")
            )
        }
        if !server.isRunning, let damage = server.damage {
            findings.append(
                Finding(
                    "data-damaged", .error, server: server.id,
                    "the data of server \(server.id) is damaged, and it cannot start: \(damage)",
                    remedy: replacement(of: server)))
        }
        if let accepted = server.acceptedEpoch, let current = server.currentEpoch,
            accepted < current
        {
            findings.append(
                Finding(
                    "epochs-wrong", .error, server: server.id,
                    "server \(server.id) has accepted epoch \(accepted) but is in epoch "
                        + "\(current): one of the two files was changed, and the server cannot "
                        + "start",
                    remedy: command(.replace, [server.id])))
        }
        let highest = facts.servers.filter { $0.mode != nil }.compactMap(\.currentEpoch).max()
        if server.mode == nil, let own = server.currentEpoch, let highest, own > highest {
            findings.append(
                Finding(
                    "data-foreign", .error, server: server.id,
                    "server \(server.id) has data of epoch \(own), but the ensemble is in epoch "
                        + "\(highest): the data belongs to another ensemble. Or the others have gone "
                        + "back to older disks, and this is the only copy of later writes",
                    remedy: command(.replace, [server.id])
                        ++ "   # sets its files aside. First see \"Two histories\" in Guides/EMERGENCY.md"
                ))
        } else if let epoch = epochBeforePromise(of: server), let accepted = server.acceptedEpoch {
            findings.append(
                Finding(
                    "epochs-wrong", .error, server: server.id,
                    "server \(server.id) has promised epoch \(accepted) in \(server.data.path)"
                        + "/version-2/acceptedEpoch, but the ensemble is in epoch \(epoch): the "
                        + "server cannot follow the leader",
                    remedy: replacement(of: server)))
        }
        return findings
    }

    /// Returns the epoch of the ensemble if the server stays out because it has promised a later one.
    func epochBeforePromise(of server: ServerFacts) -> Int? {
        let serving = facts.servers.filter { $0.mode != nil }
        guard server.mode == nil, serving.contains(where: { $0.mode == "leader" }),
            let promised = server.acceptedEpoch,
            let epoch = serving.compactMap(\.acceptedEpoch).max(), promised > epoch
        else { return nil }
        return epoch
    }
}
