internal import AviaryRecords
internal import Ensembles
internal import Messages
internal import ServerHosts
internal import Storage

/// Remembers the restores of this machine whose epochs are ahead of the clock.
///
/// The clock puts a later restore above all others. But a restore of files that were restored a moment
/// ago skips epochs that the clock has not reached, and the files of the next restore may not show that.
struct RestoredEpochs {
    /// The greatest lead over the clock that is remembered.
    ///
    /// A greater one comes from a wrong clock or from `--above`, and concerns only one ensemble.
    private static let leadMax: Int32 = 86_400

    private let home: String
    /// The epoch of the present time.
    let clock: Epoch
    // This name is free: names of ensembles never begin with a dot.
    private var path: String { home + "/.restored" }

    /// Uses the memory of a home at `time` (milliseconds since 1970).
    init(in home: EnsembleHome, at time: Int64) {
        self.home = home.path
        clock = Epoch(ofClock: time)
    }

    /// The latest epoch that a restore has given; zero if the clock is far enough beyond it.
    var latest: Epoch {
        let number = LauncherFile.firstLine(path).flatMap { Int32($0) } ?? 0
        let isNear = number > clock.rawValue - Epoch.stepOfRestoration && isWithinLead(number)
        return isNear ? Epoch(number) : .zero
    }

    /// Remembers the epoch of a restore, if it is ahead of the clock; durable on return.
    func remember(_ epoch: Epoch) throws {
        guard clock > .zero, epoch > max(clock, latest) else { return }
        guard isWithinLead(epoch.rawValue) else {
            throw LauncherError("the zxids of this data are more than a day ahead of the clock")
        }
        try POSIXFileSystem().makeDirectory(home)
        try LauncherFile.write("\(epoch)\n", to: path)
    }

    /// Remembers the epoch of a restore, or says why that fails: the restore matters more.
    func rememberIfPossible(_ epoch: Epoch, _ output: RecoveryOutput) {
        do { try remember(epoch) } catch {
            output.note(
                "\(LauncherError(describing: error)). So the next restore may need --above and the "
                    ++ "last zxid of these servers")
        }
    }

    /// Says when a history for new directories needs `--above`, and with which value.
    ///
    /// The program only proposes the value. If it used the value, each host would get another history.
    /// `epoch` is that of the history. `condition` tells the user when the option is needed.
    func advise(for epoch: Epoch, if condition: String, _ output: RecoveryOutput) {
        // With this value, the history begins a step later, at the epoch of the clock.
        let beforeClock = Epoch(clock.rawValue - Epoch.stepOfRestoration)
        let value = max(beforeClock, latest)
        if Epoch(restoringAfter: value, at: 0) > epoch {
            let more = latest > .zero ? ", or if you type this on other hosts too" : ""
            output.note(
                "if \(condition)\(more), give all servers their data with --above \(value.start), in "
                    ++ "empty directories. Each call proposes another number: use one for all servers"
            )
        }
        guard epoch >= clock else { return }
        output.note(
            "the zxids of these files are ahead of the clock, as shortly after a restore. If another "
                ++ "ensemble has run from them, and you have not restored it on this machine, give all "
                ++ "new servers their data with one --above: the last zxid of that ensemble")
    }

    private func isWithinLead(_ number: Int32) -> Bool {
        number <= clock.rawValue + RestoredEpochs.leadMax
    }
}
