import NIOCore
import ServerCore

/// A snapshot for an administrator, or the reason why there is none.
typealias DownloadResult = Result<SnapshotAnswer, SnapshotRefusal>

extension ReplicaHost {
    /// Makes all slices of a snapshot for an administrator.
    ///
    /// The loop reads its sockets only when no task is due. So all slices, also those for learners, wait
    /// for one timer, which `perform` sets after them.
    func complete(_ download: SnapshotDownload) -> EventLoopFuture<DownloadResult> {
        guard !isStopped else { return loop.makeFailedFuture(EventLoopError.shutdown) }
        let result = loop.makePromise(of: DownloadResult.self)
        downloads.append((download, result))
        perform()
        return result.futureResult
    }

    /// Makes the next slice of each snapshot.
    func continueDownloads() {
        let open = downloads
        downloads = []
        for (download, result) in open {
            do throws(SnapshotRefusal) {
                if let image = try replica.advance(download, Clock.now()) {
                    result.succeed(.success(image))
                } else {
                    downloads.append((download, result))
                }
            } catch {
                result.succeed(.failure(error))
            }
        }
    }
}
