internal import AviaryRecords
internal import DataHistory
internal import Dispatch
internal import Ensembles
internal import Messages
internal import ServerHosts
internal import Storage
internal import Synchronization
internal import SystemCalls

/// Restores the end of a backup into a scratch folder, and compares digests.
final class TrialRestore: Sendable {
    private struct State {
        var result: TrialResult?
        /// When the next one begins, in seconds of the monotonic clock; never while one runs.
        var next = 0.0
    }

    /// The longest pause after a failure, in seconds.
    private static let retryPause = 300.0

    private let folder: String
    private let state: Mutex<State> = Mutex(State())

    init(of folder: String) { self.folder = folder }

    var result: TrialResult? { state.withLock { $0.result } }

    /// Begins a trial in the background, if one is due; `interval` are milliseconds.
    func run(every interval: Int64, reaching last: Zxid, say: @escaping @Sendable (Message) -> Void)
    {
        guard state.withLock({ $0.next <= MonotonicClock.seconds() }) else { return }
        state.withLock { $0.next = .infinity }
        DispatchQueue(label: "trial", qos: .utility).async {
            let former = self.result
            let result = self.perform(reaching: last)
            if former == nil || former?.problem != result.problem {
                say(Message(result.text(at: result.time)))
            }
            let limit = result.problem == nil ? .infinity : TrialRestore.retryPause
            let next = MonotonicClock.seconds() + min(Double(interval) / 1000, limit)
            self.state.withLock { $0.next = next }
        }
    }

    /// Makes a trial, which must reach the transaction that the observer has applied.
    func perform(reaching last: Zxid) -> TrialResult {
        var result = attempt(last)
        // The log can be a moment behind, and the backup may just have deleted an old file.
        for _ in 0..<2 where result.problem != nil {
            MonotonicClock.sleep(milliseconds: 1000)
            result = attempt(last)
        }
        result.time = WallClock.milliseconds()
        state.withLock { $0.result = result }
        return result
    }

    private func attempt(_ last: Zxid) -> TrialResult {
        let fileSystem = POSIXFileSystem()
        let scratch = BackupParts(path: folder).observer + "/trial"
        var result = TrialResult(time: WallClock.milliseconds())
        defer { try? FileTree.removeIfThere(scratch, of: fileSystem) }
        do {
            try FileTree.removeIfThere(scratch, of: fileSystem)
            let place = try BackupFolder(folder, in: fileSystem).way(to: nil).place
            let restoration = try Restoration(place, to: nil)
            // The start of an epoch is no transaction.
            guard restoration.target >= last || last.isEpochStart else {
                throw StorageError(
                    .damaged, "ends with \(restoration.target), and lacks \(last)", path: place.name
                )
            }
            result.isDigestEqual = try restoration.rehearse(
                in: DataDirectories(data: scratch), of: fileSystem, at: result.time)
            result.zxid = restoration.target.description
        } catch let error as StorageError {
            result.problem = "\(error.path): \(error.message)"
        } catch { result.problem = String(describing: error) }
        return result
    }
}
