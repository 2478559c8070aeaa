import AviaryRecords
import DataHistory
import Storage

/// What a verb reads: the files of one server, or the parts of a backup.
struct DataParts {
    /// The files, the oldest history first.
    let places: [DataPlace]
    private let backup: BackupFolder?

    /// Takes the files of one server.
    init(_ place: DataPlace) {
        places = [place]
        backup = nil
    }

    /// Takes all parts of a backup; nil if there is none at this path.
    init?(backup path: String, in fileSystem: any FileSystem) throws {
        let backup = try BackupFolder(path, in: fileSystem)
        guard !backup.parts.isEmpty else { return nil }
        self.backup = backup
        places = backup.parts.map(\.place)
    }

    /// Calls `read` for each part, with what is missing between it and the one before.
    ///
    /// Parts that begin after the wanted moments are left out, and so are gaps before them. Damage in a
    /// part does not hide the next ones. The error comes at the end.
    func forEach(
        within moments: MomentOptions, _ read: (DataPlace, BackupFolder.Gap?) throws -> Void
    ) throws {
        var damage: StorageError?
        for (index, place) in places.enumerated() {
            var gap: BackupFolder.Gap?
            if index > 0, let parts = backup?.parts {
                let since = parts[index].since
                if let since, moments.isAfter(since.zxid, since.time) { continue }
                gap = try backup?.gap(between: parts[index - 1], parts[index])
                if let found = gap, moments.isBefore(found.begin, found.begun ?? .max) { gap = nil }
            }
            do { try read(place, gap) } catch let error as StorageError {
                guard error.code == .damaged else { throw error }
                damage = damage ?? error
            }
        }
        if let damage { throw damage }
    }
}

extension BackupFolder.Gap {
    /// What the user must know before the next part; nil if nothing is missing.
    var note: String? {
        if begin < end {
            return
                "The next part begins with \(begin): the ensemble went back to an earlier moment. "
                + "What is listed after that moment so far is no longer in its data"
        }
        return begin == end ? nil : "The backup has \(text)"
    }
}
