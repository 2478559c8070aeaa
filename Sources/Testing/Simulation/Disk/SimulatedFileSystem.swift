import AviaryRecords
package import Storage

/// A file system in memory that can lose unsynced data.
///
/// The same seed loses the same data.
///
/// It loses more than any single real file system, because the servers must work on all of them.
/// After a power failure, any part of the bytes since a file's last sync may survive: all, none, a
/// beginning of any length, or single sectors. Of the names that were created, changed or removed
/// since the last sync of their directory, any may survive, in any combination that keeps the order
/// for each name.
///
/// Every change is a crash point: `fail(after:with:)` makes a later change fail, or the power fail
/// with it. Then all operations throw `StorageError.Code.crashed` until `crash(seed:)` restores the
/// power. After that the disk contains what has survived, and old file handles stay invalid.
package final class SimulatedFileSystem: FileSystem, @unchecked Sendable {
    // Unchecked, because only one simulation uses the disk, in one thread.

    /// The effect of a planned fault.
    package enum Fault: Equatable, Sendable {
        /// The power fails; `crash(seed:)` decides whether the change survives.
        case crash
        /// The change fails.
        ///
        /// The data of a failed sync can never become durable.
        case error(StorageError.Code)
    }

    /// A change of names, which survives completely or not at all.
    struct NameChange {
        let directory: String
        let names: [(path: String, file: Int?)]
    }

    var files: [Int: SimulatedFile] = [:]
    var names: [String: Int] = [:]
    var syncedNames: [String: Int] = [:]
    var pendingNames: [NameChange] = []
    var directories: Set<String> = ["/"]
    var nextFile = 0
    private var fault: (countdown: Int, fault: Fault)?
    /// The power fails at the next change of this kind.
    private var deadly: CrashPoint?
    /// The number of listings that succeed before one fails; nil if none fails.
    package var listingsUntilError: Int?
    /// The next change of this kind fails.
    var failingStep: CrashPoint.Step?
    private var isDown = false
    /// The current activity of the server that uses this disk.
    var activity: CrashPoint.Activity?
    /// Whether to record the places of all changes in `changes`.
    var notesChanges = false
    private(set) var changes: Set<CrashPoint> = []
    /// The generator for the next misdirected write; nil if none is due.
    var misdirection: SeededGenerator?
    /// The number of misdirected writes.
    var misdirectionCount = 0
    /// Whether the power has failed and `crash(seed:)` must follow.
    package var isPowerless: Bool { isDown }
    private(set) var generation = 0

    /// The checksum of all attempted changes.
    var digest = RunDigest()
    /// The number of attempted changes.
    package private(set) var changeCount = 0
    /// The places of all power failures, and how often they occurred.
    package private(set) var powerLosses: [CrashPoint: Int] = [:]
    /// The number of bytes in memory for all files, including removed files that may return after a
    /// crash.
    package var keptSize: Int { files.values.reduce(0) { $0 + $1.keptSize } }
    /// The size of the disk in bytes; nil for no limit.
    package var capacity: Int64?

    package init() {}

    // MARK: Faults

    /// Makes the change after the next `count` changes end with `fault`.
    package func fail(after count: Int, with fault: Fault) { self.fault = (count, fault) }

    /// Makes the power fail at the next change of this kind.
    ///
    /// If a server reaches the place only after a failed write, this write fails first. The content
    /// `.other` stands for any kind of file.
    package func losePower(at point: CrashPoint) { deadly = point }

    /// Cancels the faults that were planned, and have not happened yet.
    package func cancelFault() {
        (listingsUntilError, failingStep) = (nil, nil)
        fault = nil
        deadly = nil
        misdirection = nil
    }

    /// Misdirects the next write that can be misdirected.
    func misdirectWrite(_ random: SeededGenerator) { misdirection = random }

    /// Returns a copy of the disk, as it would be after a power failure now.
    func remains(seed: UInt64) -> SimulatedFileSystem {
        let copy = SimulatedFileSystem()
        copy.become(self, seed: seed)
        return copy
    }

    /// Replaces the disk by a copy of another one, as that would be after a power failure now.
    func become(_ other: SimulatedFileSystem, seed: UInt64) {
        files = other.files.mapValues { SimulatedFile(copying: $0) }
        (names, syncedNames, pendingNames) = (other.names, other.syncedNames, other.pendingNames)
        (directories, nextFile) = (other.directories, other.nextFile)
        crash(seed: seed)
    }

    /// Replaces the disk by an empty one.
    func erase() {
        names = [:]
        syncedNames = [:]
        pendingNames = []
        files = [:]
        directories = ["/"]
        generation += 1
        cancelFault()
        isDown = false
    }

    /// The files that would survive a crash and still exist.
    var durablePaths: [String] {
        names.filter { syncedNames[$0.key] == $0.value }.keys.sorted()
    }

    /// Returns the content of a file that would survive a crash.
    package func durableContent(of path: String) -> [UInt8]? {
        names[path].flatMap { files[$0]?.durableContent }
    }

    /// Whether the whole disk would survive a crash unchanged.
    var isDurable: Bool { pendingNames.isEmpty && files.values.allSatisfy(\.isDurable) }

    /// Returns a file in a directory that would not survive a crash unchanged.
    ///
    /// Only files whose names begin with one of `prefixes` count.
    func undurable(in directory: String, _ prefixes: [String]) -> String? {
        var first: String?
        for (path, file) in names {
            let isDurable = files[file]?.isDurable ?? true
            if isDurable, pendingNames.isEmpty { continue }
            let isRenamed = pendingNames.contains { $0.names.contains { $0.path == path } }
            guard !isDurable || isRenamed, path < first ?? "~", Self.parent(of: path) == directory
            else { continue }
            let name = path.dropFirst(directory.count + 1)
            if prefixes.contains(where: name.hasPrefix) { first = path }
        }
        return first
    }

    /// Simulates a power failure and restores the power.
    ///
    /// The disk then contains what has survived.
    package func crash(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        var lost: Set<String> = []
        for change in pendingNames {
            let isDoomed = change.names.contains { lost.contains($0.path) }
            if isDoomed || random.chance(1, in: 2) {
                for name in change.names { lost.insert(name.path) }
            } else {
                Self.apply(change, to: &syncedNames)
            }
        }
        pendingNames.removeAll()
        names = syncedNames
        let survivors = Set(names.values)
        files = files.filter { survivors.contains($0.key) }
        for file in survivors.sorted() { files[file]?.crash(&random) }
        generation += 1
        cancelFault()
        isDown = false
    }

    /// Changes a byte on the disk itself, like a defect of the disk.
    package func damage(_ path: String, at offset: Int64, xor mask: UInt8 = 0xff) {
        guard let file = names[path] else { return }
        files[file]?.damage(at: Int(offset), xor: mask)
    }

    /// Returns the number of files of a kind.
    func fileCount(_ content: CrashPoint.Content) -> Int {
        names.keys.count { CrashPoint.Content(of: $0) == content }
    }

    /// Returns the content of a file as the server would read it, without any fault.
    package func content(of path: String) -> [UInt8]? {
        names[path].flatMap { files[$0]?.content }
    }

    /// Removes all files about members except one.
    ///
    /// The removal is durable.
    func forgetMembers(except kept: String) {
        func isMeant(_ path: String) -> Bool {
            path != kept && CrashPoint.Content(of: path).isOfMembers
        }
        names = names.filter { !isMeant($0.key) }
        syncedNames = syncedNames.filter { !isMeant($0.key) }
        pendingNames.removeAll { $0.names.contains { isMeant($0.path) } }
    }

    /// Gives each path the file of another path, or removes it for nil; durable at once.
    ///
    /// A server that has such a file open goes on writing to it.
    package func rearrange(_ sources: [String: String?]) {
        let before = names
        pendingNames.removeAll { $0.names.contains { sources[$0.path] != nil } }
        for (path, source) in sources {
            names[path] = source.flatMap { before[$0] }
            syncedNames[path] = names[path]
        }
    }

    /// Creates a file that is durable at once.
    package func install(_ content: [UInt8], at path: String) {
        let file = SimulatedFile()
        file.apply(.write(offset: 0, bytes: content))
        file.sync()
        files[nextFile] = file
        names[path] = nextFile
        syncedNames[path] = nextFile
        directories.insert(Self.parent(of: path))
        nextFile += 1
    }

    /// Counts a change.
    ///
    /// Throws if the change must fail. Returns true if the power fails with it.
    func willChange(
        _ step: CrashPoint.Step, _ path: String
    ) throws(StorageError) -> Bool {
        try checkPower(path)
        changeCount += 1
        digest.add(step.rawValue.utf8)
        digest.add(path.utf8)
        if step == failingStep {
            failingStep = nil
            throw StorageError(.inputOutput, "failed as planned by the simulation", path: path)
        }
        guard deadly != nil || fault != nil || notesChanges else { return false }
        let content = CrashPoint.Content(of: path)
        let point = CrashPoint(step, content, content == .former ? .settingAside : activity)
        if notesChanges { changes.insert(point) }
        if let deadly, deadly.covers(point) {
            self.deadly = nil
            powerLosses[point, default: 0] += 1
            return true
        }
        if let deadly, deadly.followsFailure,
            point == CrashPoint(.write, deadly.content, deadly.activity)
        {
            throw StorageError(.inputOutput, "failed as planned by the simulation", path: path)
        }
        guard let fault else { return false }
        guard fault.countdown <= 0 else {
            self.fault = (fault.countdown - 1, fault.fault)
            return false
        }
        self.fault = nil
        if case .error(let code) = fault.fault {
            throw StorageError(code, "failed as planned by the simulation", path: path)
        }
        powerLosses[point, default: 0] += 1
        return true
    }

    /// Completes a change, and throws if the power has failed with it.
    func changed(_ path: String, _ losesPower: Bool) throws(StorageError) {
        if losesPower {
            isDown = true
            throw StorageError(.crashed, "the power has failed", path: path)
        }
    }

    func checkPower(_ path: String) throws(StorageError) {
        if isDown { throw StorageError(.crashed, "the power has failed", path: path) }
    }

    var room: Int64 {
        guard let capacity else { return Int64.max / 2 }
        return max(0, capacity - usedSize)
    }

    /// The number of bytes in all files.
    var usedSize: Int64 {
        let linked = Set(names.values)
        return files.reduce(0) {
            $0 + (linked.contains($1.key) ? Int64($1.value.content.count) : 0)
        }
    }

    /// Whether one of the next operations may fail.
    var mayFail: Bool {
        fault != nil || capacity != nil || listingsUntilError != nil || failingStep != nil
    }
}
