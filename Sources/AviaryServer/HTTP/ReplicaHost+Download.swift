import NIOCore
import ServerCore

/// A snapshot for an administrator, or the reason why there is none.
typealias DownloadResult = Result<SnapshotAnswer, SnapshotRefusal>

extension ReplicaHost {
    /// Makes all slices of a snapshot for an administrator.
    func complete(_ download: SnapshotDownload) -> EventLoopFuture<DownloadResult> {
        let result = loop.makePromise(of: DownloadResult.self)
        scheduleSlice(of: download, result)
        return result.futureResult
    }

    /// Lets the next slice wait for a timer, because the loop reads its sockets only when no task is due.
    private func scheduleSlice(
        of download: SnapshotDownload, _ result: EventLoopPromise<DownloadResult>
    ) {
        let bound = NIOLoopBound((host: self, download: download), eventLoop: loop)
        loop.scheduleTask(in: .milliseconds(1)) {
            try bound.value.host.makeSlice(of: bound.value.download, result)
        }.futureResult.cascadeFailure(to: result)
    }

    private func makeSlice(
        of download: SnapshotDownload, _ result: EventLoopPromise<DownloadResult>
    ) throws {
        guard !isStopped else { throw EventLoopError.shutdown }
        defer { perform() }
        do throws(SnapshotRefusal) {
            guard let image = try replica.advance(download, Clock.now()) else {
                return scheduleSlice(of: download, result)
            }
            result.succeed(.success(image))
        } catch {
            result.succeed(.failure(error))
        }
    }
}
