package import AviaryRecords
package import Ensembles
internal import Formats
internal import Messages

/// What the user has asked of `recover`.
package struct RecoveryRequest {
    /// The servers that the user gives up.
    package var lost: Set<ServerID> = []
    /// Backups and copies of data directories.
    package var copies: [String] = []
    package var isLossAccepted = false
    /// The zoo.cfg files or data directories of external servers.
    package var data: [String] = []
    /// Empty directories for the new data of external servers.
    package var into: [String] = []
    /// A zxid that clients have seen, as the user has written it, and its epoch.
    package var above: (text: String, epoch: Epoch)?
    /// The members, if the lost servers run again with empty disks, as pods do.
    package var restarted: Membership?
    /// Whether the data is a copy: its members are the original's servers, which nothing may call.
    package var isCopy = false
    let home: EnsembleHome

    package init(in home: EnsembleHome) { self.home = home }

    /// Returns the words that name lost servers; none if there are none.
    static func option(lost: some Collection<ServerID>) -> [String] {
        lost.isEmpty ? [] : ["--lost", lost.sorted().map(\.description).joined(separator: ",")]
    }

    /// Returns this command, with `more` in place of `--lost` and the flags.
    func command(_ more: [String] = []) -> Remedy {
        var words: [String] = []
        // A pod finds its own files.
        let data = restarted == nil ? data : []
        for (option, paths) in [("--data", data), ("--into", into), ("--also", copies)] {
            words += paths.flatMap { [option, ShellWord.quoted($0)] }
        }
        if let above { words += ["--above", above.text] }
        return Remedy(.recover, words + more)
    }

    /// This command, if the user accepts that writes may be missing.
    var acceptingLoss: Remedy { command(RecoveryRequest.option(lost: lost) + ["--accept-loss"]) }
}
