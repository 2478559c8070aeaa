// Writes a restored history, and opens it as a server would.

internal import AviaryJute
internal import AviaryRecords
internal import ServerCore
package import Storage
internal import Tree

extension Restoration {
    /// Writes the history into the directories of a server, which hold no history.
    ///
    /// Its last transactions have higher numbers than clients may have seen, and the time `now`
    /// (milliseconds since 1970). All servers of an ensemble need the same time.
    ///
    /// All sessions end. A client that kept its session would trust a lock that it took after the moment.
    package func write(
        to directories: DataDirectories, in fileSystem: any FileSystem, at now: Int64
    ) throws {
        try write(to: directories, in: fileSystem, ending: nil, at: now)
    }

    /// Writes the history, and then the end of these sessions, at `time` (milliseconds since 1970).
    ///
    /// `sessions`: nil for all.
    func write(
        to directories: DataDirectories, in fileSystem: any FileSystem,
        ending sessions: Set<SessionID>?, at time: Int64
    ) throws {
        for directory in [directories.snapshots, directories.logs] {
            try fileSystem.makePrivateDirectory(directory)
            let names = try fileSystem.list(directory)
            if let name = names.first(where: { $0.hasPrefix("log.") || $0.hasPrefix("snapshot.") })
            {
                throw StorageError(
                    .refused, "is the history of a server; restore into an empty directory",
                    path: directory + "/" + name)
            }
        }
        let last = try writeFiles(to: directories, in: fileSystem, ending: sessions, at: time)
        do throws(StorageError) {
            try Restoration.open(directories, in: fileSystem, endingWith: last)
        } catch {
            // No server may start from these files, and the next attempt needs empty directories.
            let written = try? DataPlace(directories, in: fileSystem)
            let paths = ((written?.snapshots ?? []) + (written?.logs ?? [])).map(\.path)
            for path in paths { try? fileSystem.remove(path) }
            throw StorageError(
                .refused,
                "gives data from which no server starts, so that data was removed again "
                    + "(\(error.path): \(error.message)). An earlier moment (--to), a backup, or the "
                    + "files of another server may be whole", path: place.name)
        }
    }

    /// Loads the files as the start of a server does, and changes nothing.
    private static func open(
        _ directories: DataDirectories, in fileSystem: any FileSystem, endingWith last: Zxid
    ) throws(StorageError) {
        var loader = DatabaseLoader(DataTree(seed: .random(in: .min ... .max)))
        loader.tree.keepsData = false
        var options = RecoveryOptions()
        options.isRepairing = false
        let report = try Recovery.run(directories, in: fileSystem, options: options, into: &loader)
        guard report.lastZxid != last else { return }
        throw StorageError(
            .damaged, "ends with \(report.lastZxid), and not with \(last)", path: directories.logs)
    }

    /// Writes all files, and returns the last transaction.
    private func writeFiles(
        to directories: DataDirectories, in fileSystem: any FileSystem,
        ending sessions: Set<SessionID>?, at time: Int64
    ) throws -> Zxid {
        let epoch = epoch(at: time)
        var log = TransactionLog(in: directories.logs, of: fileSystem)
        var scan = try LogScan(place.logs, from: snapshot.zxid.next, in: place.fileSystem)
        var size = 0
        var open = snapshotSessions
        var last = snapshot.zxid
        while last < target, let (entry, _, _) = try scan.next(), entry.zxid <= target {
            last = entry.zxid
            let bytes = entry.bytes.rawSpan
            var reader = JuteReader(bytes)
            let header = try TransactionHeader(from: &reader)
            if header.type == .createSession { open.insert(header.session) }
            if header.type == .closeSession { open.remove(header.session) }
            log.append(entry)
            size += entry.bytes.count
            guard size > 4 << 20 else { continue }
            try log.commit()
            size = 0
        }
        // The servers would follow the members that the history names, if these are newer than those in
        // their own files.
        var changes: [(session: SessionID, body: TransactionBody)] = [
            (.none, .setData("/zookeeper/config", data: [], version: -1))
        ]
        if let revocation { changes.append((.none, revocation)) }
        changes += (sessions ?? open).sorted().map { ($0, .closeSession(ephemerals: nil)) }
        last = epoch.start
        for (session, body) in changes {
            last = last.next
            let header = TransactionHeader(
                session: session, cxid: .restored, zxid: last, time: time, type: body.type)
            var writer = JuteWriter()
            Transaction(header: header, body: body).write(to: &writer)
            log.append(LogEntry(zxid: last, bytes: writer.copyBytes()))
        }
        try log.commit()
        let epochs = EpochFiles(directories, in: fileSystem)
        // A directory without logs and snapshots can still have the notes about them.
        try epochs.rejection.remove()
        try EpochMarksFile(directories, in: fileSystem).remove()
        try epochs.writeAccepted(epoch)
        try epochs.writeCurrent(epoch)
        let next = nextEpoch(at: time)
        try epochs.write(
            EpochFiles.Origin(
                first: endsFormerEnsemble ? epoch : .zero, next: next > epoch ? next : .zero))
        // The snapshot comes last: without it, no server starts from what is there.
        if beginsEmpty {
            var writer = try SnapshotFileWriter(.zero, in: directories.snapshots, of: fileSystem)
            try writer.append(PastTree.emptyLoader().emptySnapshotBody())
            _ = try writer.finish(
                SnapshotTrailer(digest: SnapshotDigest(zxid: .zero, digest: 0), lastZxid: .zero))
        } else {
            try copy(to: directories.snapshots, in: fileSystem)
        }
        return last
    }

    private func copy(to directory: String, in fileSystem: any FileSystem) throws {
        let source = try place.fileSystem.open(snapshot.path, .read)
        let unfinished = directory + "/unfinished-restore"
        let target = try fileSystem.open(unfinished, .replace)
        var offset: Int64 = 0
        while true {
            let piece = try source.read(at: offset, count: 4 << 20)
            if piece.isEmpty { break }
            try target.write(piece.rawSpan, at: offset)
            offset += Int64(piece.count)
        }
        try target.sync()
        try fileSystem.rename(unfinished, to: directory + "/" + snapshot.name)
        try fileSystem.syncDirectory(directory)
    }
}
