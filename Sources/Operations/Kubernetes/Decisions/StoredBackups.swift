import DataHistory
import Messages

/// The objects that the chart's backup has stored: `ENSEMBLE/START.tar`, each a complete backup.
struct StoredBackups {
    struct Object: Equatable {
        let path: String
        /// When its stream began, in milliseconds since 1970.
        let start: Int64
        let size: Int

        var folder: String { path.split(separator: "/").dropLast().joined(separator: "/") }
    }

    /// The newest first.
    private let objects: [Object]

    /// Reads lines of `SIZE;PATH`, and leaves out other files.
    init(listing: String) {
        objects = listing.split(separator: "\n").compactMap { line -> Object? in
            let fields = line.split(separator: ";", maxSplits: 1)
            guard fields.count == 2, let size = Int(fields[0]), line.hasSuffix(".tar"),
                let name = fields[1].split(separator: "/").last?.dropLast(4)
            else { return nil }
            let clock = String(name.dropFirst(10).map { $0 == "-" ? ":" : $0 })
            guard case .time(let start)? = Moment(String(name.prefix(10)) + clock) else {
                return nil
            }
            return Object(path: String(fields[1]), start: start, size: size)
        }.sorted { $0.start > $1.start }
    }

    /// Returns the objects to try for a moment, in this order.
    ///
    /// It never chooses among ensembles: the newest one can be an empty new installation, or a clone.
    func candidates(for moment: Moment?, in source: String) throws(LauncherError) -> [Object] {
        guard let oldest = objects.last else {
            throw LauncherError("restore.from: \(source) has no backup")
        }
        var folders: Set<String> = []
        let newest = objects.filter { folders.insert($0.folder).inserted }
        guard newest.count == 1 else {
            let lines = newest.map {
                "\(source)/\($0.folder) (the last one began at \(HistoryText.time($0.start)), and has \($0.size) bytes)"
            }
            throw LauncherError(
                "the backups are of \(newest.count) ensembles. Set restore.from to one of them: "
                    + lines.joined(separator: ", "))
        }
        guard case .time(let time)? = moment else { return objects }
        let earlier = objects.filter { $0.start <= time }
        // The stream after a pause of the backup has what was written meanwhile.
        let next = objects.last { $0.start > time }
        return earlier.isEmpty ? [oldest] : [next].compactMap { $0 } + earlier
    }
}
