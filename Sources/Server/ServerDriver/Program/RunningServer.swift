import Certificates
import Dispatch
import NIOCore
import NIOPosix
import ServerCore
import Storage
import SystemCalls

/// Creates all parts of a server, runs it and stops it.
final class RunningServer {
    /// The files as they were at the start.
    let files: ServerFiles
    /// The same with the live keys and users of the last reload; confined to the replica's event loop.
    lazy var present = files
    private var purging: RepeatedTask?
    /// The limits at the last measurement; confined to the replica's event loop, like the watch.
    var memoryLimit = MemoryLimit()
    var memoryWatch = MemoryWatch()
    let directories: DataDirectories
    let fileSystem: any FileSystem
    private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    /// The I/O threads; nil if the server has none.
    var ioGroup: MultiThreadedEventLoopGroup?
    private let logPool = NIOThreadPool(numberOfThreads: 1)
    private var logWorker: LogWorker?
    let snapshotPool = NIOThreadPool(numberOfThreads: 1)
    let identity: ServerIdentity?
    /// The program that this server is a part of; nil for a program of its own.
    let guest: GuestServer?
    /// What stops the server; nil if signals do.
    let control: ServerControl?
    /// Examines the ensemble for the console; nil if no launcher can do that.
    let examine: (@Sendable () -> [ConsoleFinding]?)?
    let serverLog: ServerLog
    /// The event loops for HTTP; created on first use.
    private(set) lazy var httpGroup = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let inherited = InheritedSockets()
    /// The client ports, until the server opens them.
    var claims: [PortClaim] = []
    /// TLS for clients; nil if there is none.
    let clientTLS: TLSContext?
    /// TLS between servers; nil if there is none.
    let peerSecurity: PeerSecurity?
    /// TLS for administrators; nil if there is none.
    let adminSecurity: PeerSecurity?
    /// The certificates that the server reloads, with their name for the log.
    var watchedTLS: [(context: TLSContext, whose: String)] = []

    init(
        _ files: ServerFiles, _ directories: DataDirectories, _ fileSystem: any FileSystem,
        _ identity: ServerIdentity?, _ log: LogOptions, _ guest: GuestServer? = nil,
        control: ServerControl? = nil,
        examine: (@Sendable () -> [ConsoleFinding]?)? = nil
    ) throws(TLSProblem) {
        self.examine = examine
        self.files = files
        self.clientTLS = try RunningServer.clientTLS(files.configuration, in: fileSystem)
        self.peerSecurity = try RunningServer.peerSecurity(files.configuration, in: fileSystem)
        self.adminSecurity = try RunningServer.adminSecurity(files.configuration, in: fileSystem)
        self.directories = directories
        self.fileSystem = fileSystem
        self.identity = identity
        self.guest = guest
        self.control = control
        self.serverLog = ServerLog(
            name: files.configuration.isStandalone ? "standalone" : "myid:\(files.server)", log,
            reader: guest?.report)
    }

    /// Runs the server until a signal or a failure, then returns the exit code.
    func run() -> Int32 {
        guard claimClientPorts() else {
            try? group.syncShutdownGracefully()
            return 1
        }
        logPool.start()
        snapshotPool.start()
        let loop = group.next()
        loop.execute { OwnProcess.setThreadName("replica") }
        let ended = loop.makePromise(of: Int32.self)
        let this = UncheckedBox(self)
        let host = loop.makePromise(of: NIOLoopBound<ReplicaHost>.self)
        loop.execute { this.value.start(on: loop, ended, host) }
        let signals = control == nil ? StopSignals { ended.succeed($0) } : nil
        let reloads = guest == nil ? reloadAtSignal(host.futureResult) : []
        control?.begin(host.futureResult) { ended.succeed(0) }
        loop.execute { this.value.audit("serverStart", "success") }
        let code = (try? ended.futureResult.wait()) ?? 1
        try? loop.submit { this.value.audit("serverStop", "invoked") }.wait()
        signals?.stop()
        for source in reloads { source.cancel() }
        control?.end()
        serverLog.write(.info, "stopping")
        stop(host.futureResult, loop)
        return code
    }

    /// Writes everything queued to disk, so that a clean stop loses nothing.
    private func stop(_ host: EventLoopFuture<NIOLoopBound<ReplicaHost>>, _ loop: any EventLoop) {
        _ = try? host.flatMapThrowing { try $0.value.stop() }.wait()
        let this = UncheckedBox(self)
        try? loop.submit { this.value.logWorker?.close() }.wait()
        try? logPool.syncShutdownGracefully()
        try? snapshotPool.syncShutdownGracefully()
        try? ioGroup?.syncShutdownGracefully()
        // The event loop must stop last, because the other threads report to it.
        try? group.syncShutdownGracefully()
    }

    private func start(
        on loop: any EventLoop, _ ended: EventLoopPromise<Int32>,
        _ started: EventLoopPromise<NIOLoopBound<ReplicaHost>>
    ) {
        let reference = HostReference()
        let disk = makeDisk(loop, reference)
        let replica = Replica(
            settings: settings(), disk: disk, seed: UInt64.random(in: .min ... .max),
            now: Clock.now())
        let host = ReplicaHost(replica: replica, loop: loop, serverLog: serverLog)
        reference.host = host
        disk.loneWrites.hasOthers = !files.configuration.isStandalone
        host.disk = disk
        host.control = control
        host.kerberos = files.openedKerberos
        if files.configuration.recordsClients {
            host.clientRecorder = ClientRecorder(
                ClientRecordFile(in: directories.data, of: fileSystem), loop: loop,
                pool: snapshotPool, serverLog: serverLog)
        }
        if let collector = files.configuration.spanCollector, guest == nil {
            host.spanSender = spanSender(to: collector, of: replica, loop)
        }
        disk.recovered = { replica.metrics.record(.dbinittime, $0) }
        host.ended = { ended.succeed($0) }
        started.succeed(NIOLoopBound(host, eventLoop: loop))
        let secrets = SecretKeeper(host, files, in: fileSystem, stores: guest == nil)
        if !files.configuration.isStandalone { joinPeers(host, secrets) }
        host.start()
        secrets.start()
        // The program around a guest reads the files. Other programs need no port to it.
        let ports =
            guest == nil ? openClientPorts(host, ended) : (plain: nil, secure: nil)
        let server = files.server
        let serverLog = serverLog
        let files = files
        let identity = identity
        var former = files.membership.member(server)
        host.membershipChanged = { membership in
            do throws(StorageError) { try identity?.noteCommitted(membership) } catch {
                serverLog.write(.warning, String(describing: error))
            }
            guard let member = membership.member(server) else { return }
            host.links?.move(to: member)
            if let client = member.client {
                ports.plain?.move(to: client)
            } else if ports.secure != nil, member.hasClosedPlainPort(since: former) {
                ports.plain?.close()
            }
            if let client = member.secureClient {
                ports.secure?.move(to: client)
                if ports.secure == nil {
                    let isReady = files.configuration.tls.keyStore.location != nil
                    serverLog.write(
                        .warning,
                        "port \(client.port) for TLS stays closed until the next start"
                            + (isReady ? "" : " with an ssl.keyStore.location"))
                }
            }
            former = member
        }
        schedulePurge(host)
        watchMemory(host)
        if guest == nil { watchFiles(host) }
        administer(host)
    }

    private func watchFiles(_ host: ReplicaHost) {
        watchDisks(host)
        watchHistories(host)
        watchCertificates(host)
        offerReloads(host)
    }

    private func makeDisk(_ loop: any EventLoop, _ reference: HostReference) -> ServerDisk {
        let configuration = files.configuration
        var options = TransactionLog.Options()
        options.preallocationMax = min(Int64(configuration.preallocationSize), 4 << 20)
        options.fileSizeMax = configuration.logFileSizeMax > 0 ? configuration.logFileSizeMax : nil
        options.isSyncForced = configuration.forceSync
        let host = NIOLoopBound(reference, eventLoop: loop)
        // A backup checks its own files, and without syncs no transaction is certain.
        let isNoting = guest == nil && configuration.forceSync
        let known = isNoting ? KnownZxids(beside: directories.snapshots, in: fileSystem) : nil
        let worker = LogWorker(
            TransactionLog(in: directories.logs, of: fileSystem, options: options, known: known),
            pool: logPool, queueSizeMax: memory.logQueue
        ) { generation, result in
            loop.execute { host.value.host?.logged(generation, result) }
        }
        logWorker = worker
        let compression = configuration.snapshotCompression.flatMap {
            SnapshotCompression(rawValue: $0)
        }
        let snapshots = SnapshotWorker(
            directories, in: fileSystem, compression: compression, pool: snapshotPool
        ) { error in
            loop.execute { host.value.host?.snapshotWritten(error) }
        }
        let reader = LogReadWorker(directories, in: fileSystem, pool: snapshotPool) {
            link, outcome in
            loop.execute { host.value.host?.logRead(link, outcome) }
        }
        var recovery = RecoveryOptions()
        recovery.isCreatingDatabase = configuration.createsDatabase
        recovery.isTrustingEmpty = configuration.trustsEmptySnapshot
        recovery.isNotingZxids = isNoting
        recovery.keepsTornEnds = guest == nil
        recovery.recentCountMax = configuration.committedLogCountMax
        recovery.recentSizeMax = configuration.isStandalone ? 0 : memory.recent
        let disk = ServerDisk(
            directories, in: fileSystem, recovery: recovery, compression: compression, log: worker,
            snapshots: snapshots, logReader: reader)
        disk.succession = guest.map { ServerDisk.Succession(next: $0.successor, options: options) }
        return disk
    }

    private func joinPeers(_ host: ReplicaHost, _ secrets: SecretKeeper) {
        guard let member = files.membership.member(files.server) else { return }
        let listeners = PeerListeners(
            member: member, listensOnAllAddresses: files.configuration.quorumListenOnAllAddresses,
            observerMasterPort: files.configuration.observerMasterPort, inherited: inherited,
            names: PeerNames(loop: host.loop, gate: host.gate, serverLog: serverLog),
            loop: host.loop)
        let links = PeerTransport(
            host: host, listeners: listeners,
            connectTimeout: .milliseconds(Int64(files.configuration.connectTimeout)),
            security: peerSecurity, logins: files.peerLogins, secrets: secrets)
        if let peerSecurity { watch(peerSecurity.context, "servers", host.loop) }
        links.addresses.expectsStaleNames =
            !files.configuration.verifiesPeers
            || ProcessEnvironment["KUBERNETES_SERVICE_HOST"] != nil
        host.links = links
        if files.configuration.reconfigEnabled {
            let serverLog = serverLog
            var written = files.configuration
            written.entries = written.entries.map(\.escaped)
            host.memberships = MembershipFiles(
                files.path, text: files.text, written, server: files.server,
                membership: files.membership, in: fileSystem
            ) { level, text in serverLog.write(level, text) }
        }
        links.changed(to: files.membership)
        host.kerberos?.keepTickets(of: files.server, host)
        // A guest has the highest id, so it dials all others.
        if guest == nil { links.start() }
    }

    func schedulePurge(_ host: ReplicaHost) {
        guard let disk = host.disk else { return }
        let loop = host.loop
        disk.keeper = nil
        purging.take()?.cancel()
        let interval = present.configuration.purgeInterval
        guard interval > 0 else { return }
        disk.keeper = SpaceKeeper(
            of: host, DiskSpaces(directories, in: fileSystem).purge, pool: snapshotPool)
        disk.keeper?.check()
        let bound = NIOLoopBound(disk, eventLoop: loop)
        let kept = present.configuration.purgeRetainCount
        let serverLog = serverLog
        purging = loop.scheduleRepeatedTask(initialDelay: .zero, delay: .milliseconds(interval)) {
            _ in
            bound.value.purge(keeping: kept) { result in
                switch result {
                case .success(let count):
                    serverLog.write(.info, "purged \(count) old snapshots and logs")
                case .failure(let error): serverLog.write(.warning, String(describing: error))
                }
            }
        }
    }
}

/// A reference to the host for the threads of the disk, because the host is created after the disk.
final class HostReference {
    var host: ReplicaHost?
}

/// Passes a value to an event loop, which is then its only user.
struct UncheckedBox<Value>: @unchecked Sendable {
    let value: Value

    init(_ value: Value) { self.value = value }
}
