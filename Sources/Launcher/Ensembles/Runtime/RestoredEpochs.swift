package import AviaryRecords
import Messages
internal import ServerHosts
internal import Specs
internal import Storage

/// Remembers the restores of this machine whose epochs are ahead of the clock.
///
/// The clock puts a later restore above all others. But a restore of files that were restored a moment
/// ago skips epochs that the clock has not reached, and the files of the next restore may not show that.
package struct RestoredEpochs {
    /// The greatest lead over the clock that is remembered.
    ///
    /// A greater one comes from a wrong clock or from `--above`, and concerns only one ensemble.
    private static let leadMax: Int32 = 86_400

    private let home: String
    /// The epoch of the present time.
    package let clock: Epoch
    // This name is free: names of ensembles never begin with a dot.
    private var path: String { home + "/.restored" }

    /// Uses the memory of a home at `time` (milliseconds since 1970).
    package init(in home: EnsembleHome, at time: Int64) {
        self.home = home.path
        clock = Epoch(ofClock: time)
    }

    /// The latest epoch that a restore has given; zero if the clock is far enough beyond it.
    package var latest: Epoch {
        let number = LauncherFile.firstLine(path).flatMap { Int32($0) } ?? 0
        let isNear = number > clock.rawValue - Epoch.stepOfRestoration && isWithinLead(number)
        return isNear ? Epoch(number) : .zero
    }

    /// Remembers the epoch of a restore, if it is ahead of the clock; durable on return.
    package func remember(_ epoch: Epoch) throws {
        guard clock > .zero, epoch > max(clock, latest) else { return }
        guard isWithinLead(epoch.rawValue) else {
            throw LauncherError("the zxids of this data are more than a day ahead of the clock")
        }
        try POSIXFileSystem().makeDirectory(home)
        try LauncherFile.write("\(epoch)\n", to: path)
    }

    private func isWithinLead(_ number: Int32) -> Bool {
        number <= clock.rawValue + RestoredEpochs.leadMax
    }
}
