import Configuration
import NIOCore
import ServerCore
import Storage
import SystemCalls

// What the server tells about slow requests and its disks.

extension RunningServer {
    /// Returns the sender of spans to a collector.
    func spanSender(
        to collector: HTTPAddress, of replica: Replica, _ loop: any EventLoop
    ) -> SpanSender {
        let resource = SpanBatch.Resource(
            server: files.server, ensemble: files.configuration.ensemble,
            version: AviaryVersion.server)
        return SpanSender(
            to: collector, resource, loop: loop, httpLoop: httpGroup.next(), serverLog: serverLog
        ) { [weak replica] sent, dropped in
            replica?.exported(sent: sent, dropped: dropped)
        }
    }

    /// Measures the free space once a minute, on the thread that writes snapshots.
    func watchDisks(_ host: ReplicaHost) {
        let bound = NIOLoopBound(host, eventLoop: host.loop)
        let loop = host.loop
        let disks = DiskSpaces(directories, in: fileSystem)
        let pool = snapshotPool
        loop.scheduleRepeatedTask(initialDelay: .zero, delay: .minutes(1)) { _ in
            let keeper = bound.value.disk?.keeper
            // Other programs can fill the disk, too.
            keeper?.check()
            pool.submit { [purges = keeper != nil] _ in
                let spaces = disks.measure(purges: purges)
                loop.execute { bound.value.tell { $0.measured(spaces, $1) } }
            }
        }
        watchNotes(host)
    }

    /// Reads the notes of the backup and the supervisor every two seconds, on the same thread.
    private func watchNotes(_ host: ReplicaHost) {
        let folder = files.configuration.dataDirectory
        let bound = NIOLoopBound(host, eventLoop: host.loop)
        let (loop, pool) = (host.loop, snapshotPool)
        loop.scheduleRepeatedTask(initialDelay: .zero, delay: .seconds(2)) { _ in
            pool.submit { _ in
                let texts = [BackupNote.fileName, SupervisorNote.fileName].map {
                    let bytes = try? AtomicFile.read(
                        "\(folder)/\($0)", in: POSIXFileSystem(), sizeMax: 4096)
                    return String(decoding: bytes ?? [], as: UTF8.self)
                }
                loop.execute {
                    bound.value.replica.examined(backup: BackupNote(texts[0]))
                    bound.value.replica.examined(supervisor: SupervisorNote(texts[1]))
                }
            }
        }
    }
}

/// Measures the disks of the log and of the snapshots, which may be the same.
struct DiskSpaces: Sendable {
    private let directories: DataDirectories
    private let fileSystem: any FileSystem

    init(_ directories: DataDirectories, in fileSystem: any FileSystem) {
        self.directories = directories
        self.fileSystem = fileSystem
    }

    private var isShared: Bool {
        FileStatus(directories.snapshots)?.device == FileStatus(directories.logs)?.device
    }

    var purge: SpacePurge { SpacePurge(directories, in: fileSystem, isOneDisk: isShared) }

    /// Returns the free space of each disk that can be examined.
    func measure(purges: Bool = false) -> [DiskSpace] {
        let (data, log) = (directories.snapshots, directories.logs)
        var disks = [space("dataDir", data, true)]
        if !isShared { disks.append(space("dataLogDir", log, false)) }
        if purges {
            let logs = purge.size(of: .log)
            disks[disks.count - 1]?.purgeableBytes = logs
            disks[0]?.purgeableBytes = purge.size(of: .snapshot) + (isShared ? logs : 0)
        }
        return disks.compactMap(\.self)
    }

    private func space(_ name: String, _ path: String, _ hasSnapshots: Bool) -> DiskSpace? {
        (try? fileSystem.freeSpace(at: path)).map {
            DiskSpace(name: name, path: path, freeBytes: $0, hasSnapshots: hasSnapshots)
        }
    }
}
