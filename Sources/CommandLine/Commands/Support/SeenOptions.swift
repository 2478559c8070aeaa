import ArgumentParser
import AviaryRecords
import DataHistory
import Ensembles
import Messages

/// The option with which a user names a zxid that the files do not show.
struct SeenOptions: ParsableArguments {
    /// Later epochs would leave too few for the elections to come.
    private static let epochMax = Epoch(1 << 30)

    @Option(
        name: .long,
        help: ArgumentHelp(
            "With --into: continue above this zxid, which clients have seen. All servers need the same.",
            valueName: "zxid"))
    var above: String?

    func validate() throws {
        guard let above else { return }
        guard case .zxid(let zxid)? = Moment(above), zxid >= .zero, zxid.epoch < Self.epochMax
        else { throw ValidationError("--above is a zxid such as 0x3ea00000005, not \(above)") }
    }

    /// The epoch of that zxid; zero without one.
    var epoch: Epoch {
        guard case .zxid(let zxid)? = above.flatMap({ Moment($0) }) else { return .zero }
        return zxid.epoch
    }

    /// Says when a history for new directories needs this option, and with which value.
    ///
    /// The program only proposes the value. If it used the value, each host would get another history.
    /// `epoch` is that of the history. `condition` tells the user when the option is needed.
    func advise(for epoch: Epoch, _ restored: RestoredEpochs, if condition: String) {
        guard above == nil else { return }
        // With this value, the history begins a step later, at the epoch of the clock.
        let beforeClock = Epoch(restored.clock.rawValue - Epoch.stepOfRestoration)
        let value = max(beforeClock, restored.latest)
        if Epoch(restoringAfter: value, at: 0) > epoch {
            let more = restored.latest > .zero ? ", or if you type this on other hosts too" : ""
            Program.note(
                "if \(condition)\(more), give all servers their data with --above \(value.start), in "
                    + "empty directories. Each call proposes another number: use one for all servers"
            )
        }
        guard epoch >= restored.clock else { return }
        Program.note(
            "the zxids of these files are ahead of the clock, as shortly after a restore. If another "
                + "ensemble has run from them, and you have not restored it on this machine, give all "
                + "new servers their data with one --above: the last zxid of that ensemble")
    }
}

extension RestoredEpochs {
    /// Remembers the epoch of a restore, or says why that fails: the restore matters more.
    func rememberIfPossible(_ epoch: Epoch) {
        do { try remember(epoch) } catch {
            Program.note(
                "\(LauncherError(describing: error)). So the next "
                    + "restore may need --above and the last zxid of these servers")
        }
    }
}
