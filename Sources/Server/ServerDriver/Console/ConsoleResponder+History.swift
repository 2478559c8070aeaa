import AviaryJute
import AviaryRecords
import DataHistory
import Dispatch
import Formats
import NIOConcurrencyHelpers
import ServerCore
import Storage

/// Reads the logs for the history of znodes: one at a time, on a thread that the replica never waits for.
final class HistoryReader: Sendable {
    private let directories: DataDirectories
    private let fileSystem: any FileSystem
    private let queue = DispatchQueue(label: "znode history")
    private let isBusy = NIOLockedValueBox(false)

    init(_ directories: DataDirectories, in fileSystem: any FileSystem) {
        self.directories = directories
        self.fileSystem = fileSystem
    }

    fileprivate func read(
        _ history: RecentHistory, withClients: Bool
    ) async throws(ConsoleRefusal) -> RecentHistory {
        guard !isBusy.withLockedValue({ exchange(&$0, with: true) }) else {
            throw ConsoleRefusal(429, "This server is reading another history. Try again.")
        }
        defer { isBusy.withLockedValue { $0 = false } }
        let result: Result<RecentHistory, ConsoleRefusal> = await withCheckedContinuation { done in
            queue.async { done.resume(returning: self.fill(history, withClients)) }
        }
        return try result.get()
    }

    private func fill(
        _ empty: RecentHistory, _ withClients: Bool
    ) -> Result<RecentHistory, ConsoleRefusal> {
        var history = empty
        do throws(StorageError) {
            guard try history.read(DataPlace(directories, in: fileSystem)) else {
                let size = RecentHistory.logSizeMax >> 20
                return .failure(
                    ConsoleRefusal(
                        503, "The newest log has over \(size) MiB: too much for this page."))
            }
            if withClients { try history.readClients(directories.data, in: fileSystem) }
            return .success(history)
        } catch {
            // The error names files of this machine.
            return .failure(ConsoleRefusal(503, "This server cannot read its logs now."))
        }
    }
}

extension ConsoleResponder {
    /// Answers `/data/history?path=/a`.
    func history(
        _ request: HTTPRequest, _ caller: Caller
    ) async throws(ConsoleRefusal) -> JSONValue {
        let path = Path(request.query["path"] ?? "/")
        guard path.isValid else { throw ConsoleRefusal(.badArguments, path) }
        guard let reader = settings.history else { throw ConsoleRefusal(404, "There are no logs.") }
        let (found, glance) = try await ask {
            ($0.znode(at: path, credentials: caller.identities), $0.glance($1))
        }
        var readable: Stat?
        if !caller.identities.contains(where: { $0.scheme == "super" }) {
            readable = try found.orRefusal(path).stat
        }
        let empty = RecentHistory(of: path, readable: readable, upTo: glance.zxid ?? .zero)
        return try await reader.read(empty, withClients: caller.isAdministrator)
            .json(name: caller.names.text)
    }
}
