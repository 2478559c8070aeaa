// What clients may miss after a recovery.

package import AviaryRecords

/// The history that is kept, and what it may lack.
package struct DataLossReport: Equatable, Sendable {
    /// A promise that shows a later leader than those in the history.
    package struct Promise: Equatable, Sendable {
        /// The server that has given the promise.
        package let server: ServerID
        /// The epoch of the leader.
        package let epoch: Epoch

        package init(server: ServerID, epoch: Epoch) {
            self.server = server
            self.epoch = epoch
        }
    }

    /// The index of the best history in `LostMajority.remains`.
    package var source: Int
    /// The last transaction that is kept.
    package let last: Zxid
    /// Its time in milliseconds since 1970; nil if it is not known.
    package let time: Int64?
    /// Whether no acknowledged write is missing.
    ///
    /// If not, any acknowledged write after `last` may be missing, and none before it.
    package var isComplete: Bool
    /// The latest leader that a server has promised to follow, if the history knows nothing of it.
    package let laterLeader: Promise?
    /// A change of members after the end of the history, which a server knows to be in force.
    package let laterMembers: Zxid?
    /// The last transaction that the history has a part of, if it has parts of later ones than `last`.
    package let partlyThrough: Zxid?
    /// Whether an earlier attempt has made this report, and has begun to replace the data.
    package var isRepeated = false

    package init(
        source: Int, last: Zxid, time: Int64? = nil, isComplete: Bool, laterLeader: Promise? = nil,
        laterMembers: Zxid? = nil, partlyThrough: Zxid? = nil
    ) {
        self.source = source
        self.last = last
        self.time = time
        self.isComplete = isComplete
        self.laterLeader = laterLeader
        self.laterMembers = laterMembers
        self.partlyThrough = partlyThrough
    }

    /// Whether all sessions end.
    ///
    /// A client whose session goes on would not notice that its last writes are missing. And a part of
    /// the history can have ephemeral znodes of sessions that it does not know.
    package var endsSessions: Bool { !isComplete || partlyThrough != nil }
}
