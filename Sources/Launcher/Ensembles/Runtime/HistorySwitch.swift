// Gives all servers of a stopped ensemble another history, or none of them.

internal import AviaryRecords
internal import ServerHosts
internal import Storage

/// The switch of an ensemble to another history.
///
/// If servers with different histories start, acknowledged writes are lost. So the switch has these
/// steps, and it can be interrupted between any two operations:
///
/// 1. The new history is written beside the present one of every server, into `restoring`.
/// 2. A mark in the launcher's folder says that the switch goes on. From now on, every start
///    completes it first.
/// 3. All servers put their present history away.
/// 4. All servers get the new one. So a server that the user starts by hand never finds the former
///    history while another one has the new one.
/// 5. The mark loses these servers. It stays as long as there are others, on hosts that cannot be
///    reached.
struct HistorySwitch {
    /// The directories of one server.
    struct Place {
        /// The id of the server.
        let server: Int
        /// The directory for snapshots, and then the one for logs if it is another.
        let directories: [String]
        let fileSystem: any FileSystem
    }

    /// What the mark says.
    private struct Mark {
        /// The name under which the former history stays in each directory.
        var formerName: String
        /// The ids of the servers that do not have the new history yet.
        var servers: Set<Int>
        /// The epoch of the new history; nil if it is unknown.
        var epoch: Epoch?

        var text: String {
            let words = [formerName] + servers.sorted().map(String.init)
            // Earlier releases ignore this word.
            return (words + (epoch.map { ["epoch=\($0.rawValue)"] } ?? []))
                .joined(separator: " ") + "\n"
        }

        init(_ formerName: String, _ servers: Set<Int>, _ epoch: Epoch?) {
            (self.formerName, self.servers, self.epoch) = (formerName, servers, epoch)
        }

        init?(_ text: String) {
            let words = text.split { $0 == " " || $0.isNewline }
            guard let name = words.first, !name.contains("/") else { return nil }
            let epoch = words.first { $0.hasPrefix("epoch=") }.flatMap { Int32($0.dropFirst(6)) }
            self.init(
                String(name), Set(words.dropFirst().compactMap { Int($0) }),
                epoch.map { Epoch($0) })
        }
    }

    let places: [Place]
    /// The path of the mark.
    let markPath: String
    /// The file system of the launcher.
    let launcherFiles: any FileSystem

    /// Whether a switch was begun and is not complete.
    var isOpen: Bool {
        get throws(StorageError) { try launcherFiles.exists(markPath) }
    }

    /// Writes the new history beside the present one of every server.
    ///
    /// After an error, nothing has changed.
    func prepare(_ write: (DataDirectories, any FileSystem) throws -> Void) throws {
        do {
            for place in places {
                for directory in place.directories { try place.remove(directory) }
                let new = place.directories.map { "\($0)/restoring" }
                try write(DataDirectories(data: new[0], dataLog: new.last), place.fileSystem)
                for directory in new + place.directories {
                    try place.fileSystem.syncDirectory(directory)
                }
            }
        } catch {
            // The disk may be full.
            abandon()
            throw error
        }
    }

    /// Decides that all servers get the new history.
    func begin(keepingFormerAs name: String) throws(StorageError) {
        let epoch = places.first.flatMap { $0.epoch(in: "/restoring") }
        let mark = Mark(name, Set(places.map(\.server)), epoch)
        do throws(StorageError) {
            try LauncherFile.write(mark.text, to: markPath, in: launcherFiles)
        } catch {
            // The mark may be there nevertheless. Then it needs the new history.
            if (try? forget()) != nil { abandon() }
            throw error
        }
    }

    /// Gives the servers the new history, as far as they do not have it.
    ///
    /// Does nothing if no switch is open. If a server is not among `places`, `end` must not follow.
    func complete() throws(StorageError) {
        guard var mark = try readMark() else { return }
        let left = places.filter { mark.servers.contains($0.server) }
        let epoch = epoch(of: mark)
        let waiting = left.filter { !$0.hasJoined(epoch) }
        for place in waiting { try place.putAway(as: mark.formerName) }
        for place in waiting { try place.takeNew() }
        // Whatever happens to their data from now on, it is no part of this switch.
        mark.servers.subtract(left.map(\.server))
        if mark.servers.isEmpty {
            try forget()
        } else if !left.isEmpty {
            try LauncherFile.write(mark.text, to: markPath, in: launcherFiles)
        }
        for place in left { place.clean() }
    }

    /// The servers that have their former history, although the new one is ready.
    var waiting: [Int] {
        get throws(StorageError) {
            guard let mark = try readMark() else { return [] }
            let epoch = epoch(of: mark)
            var found: [Int] = []
            for place in places
            where mark.servers.contains(place.server) && !place.hasJoined(epoch) {
                if try place.isWaiting { found.append(place.server) }
            }
            return found
        }
    }

    /// Returns the epoch of the new history; nil if it is unknown.
    private func epoch(of mark: Mark) -> Epoch? {
        // An earlier release has not noted it, but the servers that have the new history tell it.
        mark.epoch
            ?? places.filter { $0.hasPutAway(mark.formerName) }.compactMap { $0.epoch() }.min()
    }

    /// Reads the mark; nil if no switch is open.
    private func readMark() throws(StorageError) -> Mark? {
        guard let bytes = try AtomicFile.read(markPath, in: launcherFiles) else { return nil }
        guard let mark = Mark(String(decoding: bytes, as: UTF8.self)) else {
            throw StorageError(
                .damaged, "does not say which restore was interrupted", path: markPath,
                advice: "type the restore again")
        }
        return mark
    }

    /// Ends a switch after all servers have the new history.
    func end() throws(StorageError) {
        try forget()
        abandon()
    }

    /// Deletes the mark.
    func forget() throws(StorageError) {
        guard try isOpen else { return }
        try launcherFiles.remove(markPath)
        let folder = markPath.split(separator: "/").dropLast().reduce("") { $0 + "/" + $1 }
        try launcherFiles.syncDirectory(folder)
    }

    /// Removes what `prepare` has written, and what is left of its folders.
    private func abandon() {
        for place in places { place.clean() }
    }
}

extension HistorySwitch.Place {
    private func staged(_ directory: String) -> String { "\(directory)/restoring" }

    /// The epoch of the history in a folder of the data directory; nil if it is unknown.
    fileprivate func epoch(in folder: String = "") -> Epoch? {
        let files = EpochFiles(DataDirectories(data: directories[0] + folder), in: fileSystem)
        return (try? files.stored())?.current
    }

    /// Whether the server has the new history.
    ///
    /// It may have got that from the others, with what came after it: its host came back and started it,
    /// with an empty disk or with its former data.
    fileprivate func hasJoined(_ epoch: Epoch?) -> Bool {
        guard let epoch, let own = self.epoch() else { return false }
        return own >= epoch
    }

    /// Whether the former history is in the data directory under a name.
    fileprivate func hasPutAway(_ name: String) -> Bool {
        (try? fileSystem.exists("\(directories[0])/\(name)")) ?? false
    }

    /// Whether the server does not have all of the new history.
    fileprivate var isWaiting: Bool {
        get throws(StorageError) {
            for directory in directories
            where try fileSystem.exists(staged(directory) + "/version-2") { return true }
            return false
        }
    }

    fileprivate func remove(_ directory: String) throws(StorageError) {
        try FileTree.removeIfThere(staged(directory), of: fileSystem)
    }

    /// Removes what `prepare` has written.
    fileprivate func clean() {
        for directory in directories { try? remove(directory) }
    }

    /// Renames the present history.
    ///
    /// The snapshots go first, because no server starts from a log alone.
    fileprivate func putAway(as name: String) throws(StorageError) {
        for directory in directories {
            let present = "\(directory)/version-2"
            guard try fileSystem.exists(present) else { continue }
            guard try fileSystem.exists(staged(directory) + "/version-2") else {
                if try fileSystem.exists(staged(directory)) { continue }
                throw StorageError(
                    .notFound,
                    "is gone, although server \(server) has not got its data from there: a restore "
                        + "was interrupted", path: staged(directory),
                    advice: "type the restore again")
            }
            try fileSystem.rename(present, to: try freeName(name, in: directory))
            try fileSystem.syncDirectory(directory)
        }
    }

    /// Moves the new history to its place, the snapshots last.
    fileprivate func takeNew() throws(StorageError) {
        for directory in directories.reversed() {
            let new = staged(directory) + "/version-2"
            guard try fileSystem.exists(new) else { continue }
            try fileSystem.rename(new, to: "\(directory)/version-2")
            try fileSystem.syncDirectory(directory)
        }
    }

    private func freeName(_ name: String, in directory: String) throws(StorageError) -> String {
        let names = try fileSystem.list(directory)
        var (free, number) = (name, 2)
        while names.contains(free) { (free, number) = ("\(name)-\(number)", number + 1) }
        return "\(directory)/\(free)"
    }
}
