import AviaryRecords

// What a start does if files of the history were deleted, emptied or exchanged.

extension Recovery {
    /// The name of a file by which an operator accepts the loss of transactions, without its zxid.
    private static let acceptance = "acceptLoss."

    /// Throws if transactions are missing, unless the operator has accepted their loss.
    static func requireWhole(
        _ check: HistoryCheck, _ directories: DataDirectories, _ fileSystem: any FileSystem,
        _ report: inout RecoveryReport
    ) throws(StorageError) {
        let gaps = check.gaps
        guard let bound = check.missingEnd ?? gaps.last?.before else { return }
        var places = gaps.prefix(5).map { "between \($0.after) and \($0.before)" }
        if gaps.count > 5 { places.append("at \(gaps.count - 5) more places") }
        if let end = check.missingEnd {
            places.append("after \(check.last), at least up to \(end)")
        }
        let missing = "the transactions \(places.joined(separator: " and ")) are missing"
        let isAccepted = try fileSystem.list(directories.snapshots).contains { name in
            name.hasPrefix(acceptance)
                && Int64(name.dropFirst(acceptance.count), radix: 16) ?? 0 >= bound.rawValue
        }
        if isAccepted {
            report.acceptedLoss = "\(directories.logs): \(missing)"
            return
        }
        if let newest = report.passedOver.first {
            var error = newest
            error.message += ", and no older one can replace it: \(missing) in the log"
            throw error
        }
        throw StorageError(
            lacking: "\(missing): a log or a snapshot was deleted, emptied or replaced",
            path: directories.logs,
            advice: "put that file back, or restore a backup. To start without these transactions, "
                + "which may have been acknowledged: "
                + "touch \(directories.snapshots)/\(acceptance)\(bound.hex)")
    }

    /// Returns the error for a snapshot that has no end.
    static func incomplete(
        _ snapshot: DataFile, _ fileSystem: any FileSystem
    ) throws(StorageError) -> StorageError {
        var error = StorageError(.damaged, "is not a complete snapshot", path: snapshot.path)
        error.lacksHistory = try fileSystem.size(of: snapshot.path) == 0
        return error
    }

    /// Returns the error for a file that has the content of another one.
    static func misnamed(_ file: DataFile, _ content: String) -> StorageError {
        StorageError(
            lacking: "\(content), which does not fit its name: the file was renamed or replaced",
            path: file.path,
            advice: "give each file its former name, or restore a backup")
    }

    /// Returns a clearer error if a log cannot be read because it is empty.
    static func explained(_ error: StorageError, _ fileSystem: any FileSystem) -> StorageError {
        guard error.code == .damaged, (try? fileSystem.size(of: error.path)) == 0 else {
            return error
        }
        var empty = StorageError(
            lacking: "is empty, and later logs hold transactions", path: error.path,
            advice: "put a copy of the file back, or restore a backup. Without a copy, remove the "
                + "file: the next start then says which transactions are missing, and how to go "
                + "on without them")
        empty.code = .damaged
        return empty
    }
}
