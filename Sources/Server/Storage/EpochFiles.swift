import AviaryMutants
package import AviaryRecords

/// The two epochs that a server must remember: the highest one that it has promised to follow, and
/// the last one whose leader's history it has taken over.
///
/// Both are files with decimal text in the snapshot directory. They are replaced as a whole. Data that
/// was restored or recovered can have two more such files.
package struct EpochFiles: Sendable {
    /// The epochs on the disk.
    package struct Epochs: Equatable, Sendable {
        /// The promised epoch: the server follows no leader with a lower one.
        package var accepted: Epoch
        /// The last epoch whose leader's history is on this disk.
        package var current: Epoch

        /// Makes a pair of epochs.
        package init(accepted: Epoch, current: Epoch) {
            self.accepted = accepted
            self.current = current
        }
    }

    /// What a restore or a recovery has noted; zero stands for a missing file.
    package struct Origin: Equatable, Sendable {
        /// The epoch with which the ensemble was recovered.
        ///
        /// A server that has promised only lower ones has the data of the former ensemble.
        package var first: Epoch
        /// The lowest epoch that this server may begin.
        package var next: Epoch

        /// Makes an origin.
        package init(first: Epoch, next: Epoch) {
            self.first = first
            self.next = next
        }
    }

    private let fileSystem: any FileSystem
    /// The file of the promised epoch.
    package let acceptedPath: String
    private let currentPath: String
    private let firstPath: String
    private let nextPath: String
    /// The file that forbids this server to lead with the history of these epochs.
    package let rejection: RejectionFile

    /// Makes the files of these directories; does not read them yet.
    package init(_ directories: DataDirectories, in fileSystem: any FileSystem) {
        self.init(beside: directories.snapshots, in: fileSystem)
    }

    /// Makes the files in a directory with snapshots; does not read them yet.
    package init(beside snapshots: String, in fileSystem: any FileSystem) {
        self.fileSystem = fileSystem
        self.acceptedPath = snapshots + "/acceptedEpoch"
        self.currentPath = snapshots + "/currentEpoch"
        self.firstPath = snapshots + "/firstEpoch"
        self.nextPath = snapshots + "/nextEpoch"
        self.rejection = RejectionFile(beside: snapshots, in: fileSystem)
    }

    /// Replaces the promised epoch; durable on return.
    package func writeAccepted(_ epoch: Epoch) throws(StorageError) {
        try write(epoch, to: acceptedPath)
    }

    /// Replaces the epoch of the history; durable on return.
    package func writeCurrent(_ epoch: Epoch) throws(StorageError) {
        try write(epoch, to: currentPath)
    }

    /// Replaces the epoch with which the ensemble was recovered; durable on return.
    package func writeFirst(_ epoch: Epoch) throws(StorageError) {
        try write(epoch, to: firstPath)
    }

    /// Replaces all that a restore or a recovery has noted; durable on return.
    package func write(_ origin: Origin) throws(StorageError) {
        for (epoch, path) in [(origin.first, firstPath), (origin.next, nextPath)] {
            if epoch > .zero {
                try write(epoch, to: path)
            } else {
                try AtomicFile.remove(path, in: fileSystem)
            }
        }
    }

    /// Reads what a restore or a recovery has noted.
    package func origin() throws(StorageError) -> Origin {
        Origin(first: try read(firstPath) ?? .zero, next: try read(nextPath) ?? .zero)
    }

    private func write(_ epoch: Epoch, to path: String) throws(StorageError) {
        do throws(StorageError) {
            try AtomicFile.write(Array(epoch.description.utf8), to: path, in: fileSystem)
        } catch {
            if !Mutant.failedPromisePassedOver.isOn { throw error }
        }
    }

    /// Returns whether either file exists, which shows that the server was in an ensemble.
    package func exist() throws(StorageError) -> Bool {
        if try fileSystem.exists(acceptedPath) { return true }
        return try fileSystem.exists(currentPath)
    }

    /// Reads both epochs as they are; nil for a missing file.
    package func stored() throws(StorageError) -> (accepted: Epoch?, current: Epoch?) {
        (try read(acceptedPath), try read(currentPath))
    }

    /// Reads both epochs and writes missing ones, after the database was loaded up to `lastZxid`.
    ///
    /// The log may hold transactions of a later epoch than `current`, if a crash came between
    /// syncing the log and `writeCurrent`. Apache ZooKeeper then starts only if `currentEpoch.tmp`
    /// has that epoch. Here the server adopts the epoch if `accepted` includes it, because then the
    /// transactions came by the protocol. They are a beginning of that leader's history, as if the
    /// server had crashed under an earlier leader, so adopting the epoch promises nothing new. Only
    /// history beyond `accepted` shows that files were mixed.
    ///
    /// `isOnlyVoter`: no other history can be better, so the epoch of the log always counts. A restored
    /// server that has run standalone has such a log.
    package func start(lastZxid: Zxid, isOnlyVoter: Bool = false) throws(StorageError) -> Epochs {
        let logged = max(lastZxid.epoch, .zero)
        if isOnlyVoter, let stored = try read(acceptedPath), stored < logged {
            try writeAccepted(logged)
        }
        let storedAccepted = try read(acceptedPath)
        var current = try read(currentPath) ?? logged
        if try read(currentPath) == nil { try writeCurrent(logged) }
        if logged > current {
            let unfinished = try? read(currentPath + ".tmp")
            if let unfinished, unfinished >= logged {
                current = unfinished
            } else if let storedAccepted, logged <= storedAccepted,
                !Mutant.laterHistoryRefused.isOn
            {
                current = logged
            } else {
                throw StorageError(
                    .refused,
                    "says epoch \(current), but the log holds transactions of epoch \(logged)",
                    path: currentPath,
                    advice: "the files come from different servers or times, or the server has run "
                        + "standalone. If other servers have the data, move version-2 away, and "
                        + "they send the database. If this server has the only data, remove "
                        + "currentEpoch and acceptedEpoch")
            }
            try writeCurrent(current)
        }
        if storedAccepted == nil { try writeAccepted(logged) }
        let accepted = storedAccepted ?? logged
        guard accepted >= current else {
            throw StorageError(
                .refused, "says epoch \(accepted), less than the \(current) of currentEpoch",
                path: acceptedPath,
                advice: "the files come from different servers or times: move version-2 away "
                    + "and let the ensemble send the database")
        }
        return Epochs(accepted: accepted, current: current)
    }

    /// Returns the number in the first line of a file; nil if there is no such file.
    private func read(_ path: String) throws(StorageError) -> Epoch? {
        guard let content = try AtomicFile.read(path, in: fileSystem, sizeMax: 4096) else {
            return nil
        }
        let line = content.prefix { $0 != UInt8(ascii: "\n") && $0 != UInt8(ascii: "\r") }
        let text = String(decoding: line, as: UTF8.self)
        guard let number = Int64(text), let epoch = Int32(exactly: number) else {
            throw StorageError(
                .damaged, "does not hold an epoch but \"\(text.prefix(40))\"", path: path)
        }
        return Epoch(epoch)
    }
}
