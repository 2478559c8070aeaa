internal import DataHistory
internal import Storage

/// The data directories of a backup, as its observer makes them.
///
/// The folder belongs to the process that runs the backup, and the observer can be another one.
struct BackupParts: Sendable {
    /// The absolute path of the folder.
    let path: String
    private let fileSystem = POSIXFileSystem()

    /// The folder for the settings of the observer.
    var observer: String { path + "/observer" }
    /// The zoo.cfg of the observer.
    var configurationPath: String { observer + "/zoo.cfg" }

    /// The data directory of the newest part.
    var newest: String {
        get throws(StorageError) {
            let number = try BackupFolder.numbers(in: path, of: fileSystem).last ?? 1
            return try make(number)
        }
    }

    /// Makes the data directory of the next part; the newest one again if it has no history yet.
    func next() throws(StorageError) -> DataDirectories {
        let last = try BackupFolder.numbers(in: path, of: fileSystem).last ?? 0
        let present = try DataPlace(
            DataDirectories(data: BackupFolder.place(last, in: path)), in: fileSystem)
        let isEmpty = last > 0 && present.snapshots.isEmpty && present.logs.isEmpty
        if !isEmpty, let complete = BackupStatus(of: path)?.complete {
            try BackupFolder.end(BackupFolder.place(last, in: path), at: complete, in: fileSystem)
        }
        return DataDirectories(data: try make(isEmpty ? last : last + 1))
    }

    private func make(_ number: Int) throws(StorageError) -> String {
        let place = BackupFolder.place(number, in: path)
        try fileSystem.makePrivateDirectory(place)
        try fileSystem.makePrivateDirectory(place + "/version-2")
        return place
    }
}
