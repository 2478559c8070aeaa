// What a run tells its caller.

extension EnsembleSimulation {
    /// The checksum of everything that the servers and clients have done.
    package var digest: UInt64 {
        var all = network.digest
        for server in servers { all.add(Int64(bitPattern: server.fileSystem.digest.value)) }
        return all.value
    }
    /// The simulated time so far, in microseconds.
    package var elapsed: Int64 { now }
    /// The faults of the run, with their times in microseconds.
    package var faults: [(number: Int, fault: Fault, time: Int64)] { schedule.history }
    /// The number of faults, including those that were left out.
    package var faultCount: Int { schedule.count }
    /// The number of client operations.
    package var operationCount: Int { operationTotal }
    /// The highest number of snapshot files on any disk.
    package var snapshotCount: Int {
        servers.map { $0.fileSystem.fileCount(.snapshot) }.max() ?? 0
    }
    /// Records the places of all changes of disks in `changes`.
    package func noteChanges() {
        for server in servers { server.fileSystem.notesChanges = true }
    }
    /// The recorded places at which disks were changed.
    package var changes: Set<CrashPoint> {
        servers.reduce(into: []) { $0.formUnion($1.fileSystem.changes) }
    }
    /// The crash points at which the power of a disk failed, and how often.
    package var powerLosses: [CrashPoint: Int] {
        servers.reduce(into: [:]) { $0.merge($1.fileSystem.powerLosses) { $0 + $1 } }
    }
}
