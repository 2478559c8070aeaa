// The list of all crash points. Each of them occurs in some run of the tests.

extension CrashPoint {
    /// The steps that replace a whole file.
    ///
    /// If one of them fails, the unfinished file is removed.
    private static let replacing: [Step] = [.create, .write, .sync, .rename, .remove]

    private static let steps: [(Activity, [(Content, [Step])])] = [
        (
            .starting,
            [
                (.backup, replacing), (.snapshot, [.remove]), (.log, [.sync]),
                (.other, [.makeDirectory, .syncDirectory]),
            ]
        ),
        (
            .recovering,
            [
                (.snapshot, [.create, .write, .sync, .rename]),
                (.log, [.truncate, .sync, .remove]),
                (.other, [.syncDirectory]),
            ]
        ),
        (.logging, [(.log, [.create, .write, .sync]), (.other, [.syncDirectory])]),
        (.preallocating, [(.log, [.write, .sync])]),
        (
            .snapshotting,
            [(.snapshot, [.create, .write, .sync, .rename, .remove]), (.other, [.syncDirectory])]
        ),
        (
            .saving,
            [
                (.snapshot, [.create, .write, .sync, .rename, .remove]), (.log, [.remove]),
                (.other, [.syncDirectory]),
            ]
        ),
        (
            .truncating,
            [
                (.log, [.truncate, .sync, .remove]), (.snapshot, [.remove]),
                (.other, [.syncDirectory]),
            ]
        ),
        (
            .promising,
            [
                (.acceptedEpoch, replacing), (.currentEpoch, replacing),
                // The stored member lists.
                (.other, [.create, .write, .sync, .rename, .syncDirectory]),
            ]
        ),
        (.settingAside, [(.former, replacing + [.makeDirectory, .syncDirectory])]),
        (.purging, [(.log, [.remove]), (.snapshot, [.remove]), (.other, [.syncDirectory])]),
        (
            .reconfiguring,
            [
                (.configuration, replacing), (.members, replacing), (.proposal, replacing),
                (.other, [.syncDirectory]),
            ]
        ),
    ]

    /// All places at which a server changes its disk.
    package static let places: [CrashPoint] = steps.flatMap { activity, steps in
        steps.flatMap { content, steps in steps.map { CrashPoint($0, content, activity) } }
    }

    /// Whether a server reaches this place only after it has failed to write the file.
    var followsFailure: Bool {
        guard step == .remove else { return false }
        switch content {
        case .acceptedEpoch, .currentEpoch, .configuration, .backup, .members: return true
        case .log, .snapshot, .proposal, .former, .other: return false
        }
    }

    /// Returns a run in which the power fails at this place, if the run reaches it.
    ///
    /// A truncation needs a leader that was stranded for two seconds. Of 80 runs, 12 have a
    /// truncation in the usual time, and 3 in half of it.
    package func simulation(seed: UInt64) -> EnsembleSimulation {
        EnsembleSimulation(
            seed: seed, chaosTime: activity == .truncating ? nil : 2_500_000, powerGoesAt: self)
    }
}
