// Writes the history of one ensemble for the servers of another one that continues it.

package import AviaryRecords
package import Storage

/// The history of an ensemble that is gone.
///
/// The servers that get it have other members than those in the history. They take these from their
/// own zoo.cfg. They refuse every server that still has the data of the former ensemble.
package struct Continuation {
    private let restoration: Restoration
    private let endedSessions: Set<SessionID>
    private let time: Int64

    /// Reads a history that begins with `snapshot` and ends with the transaction `last`.
    ///
    /// `latestEpoch`: clients may have seen transactions of this epoch. `endedSessions`: these sessions
    /// end, and their ephemeral znodes with them, at `time` (milliseconds since 1970).
    /// `reachesAllServers`: whether this program gives the history to all servers of the ensemble.
    /// `epochOfOthers`: see `Restoration.epochOfOthers`.
    package init(
        _ place: DataPlace, from snapshot: DataFile, to last: Zxid,
        after latestEpoch: Epoch = .zero,
        endedSessions: Set<SessionID>, at time: Int64, reachesAllServers: Bool = false,
        epochOfOthers: Epoch = .zero, revoked: Set<String> = []
    ) throws {
        var restoration = try Restoration(place, from: snapshot, through: last)
        restoration.latestEpoch = latestEpoch
        restoration.reachesAllServers = reachesAllServers
        restoration.epochOfOthers = epochOfOthers
        restoration.endsFormerEnsemble = true
        try restoration.keepOut(revoked)
        self.restoration = restoration
        self.endedSessions = endedSessions
        self.time = time
    }

    /// The lowest epoch that a server may begin from this history.
    package var nextEpoch: Epoch { restoration.nextEpoch(at: time) }

    /// Writes the history into the directories of a server, which hold no history.
    package func write(to directories: DataDirectories, in fileSystem: any FileSystem) throws {
        try restoration.write(to: directories, in: fileSystem, ending: endedSessions, at: time)
    }
}
