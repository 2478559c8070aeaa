/// A place where the power of a disk can fail: the operation, the kind of file, and the activity of
/// the server.
package struct CrashPoint: Hashable, Sendable, CustomStringConvertible {
    /// An operation that changes a disk.
    package enum Step: String, Sendable {
        case create, write, sync, truncate, rename, remove, makeDirectory, syncDirectory
    }

    /// The kind of a file.
    package enum Content: String, Sendable {
        case log, snapshot, acceptedEpoch, currentEpoch
        /// zoo.cfg, and its backup from before the last change.
        case configuration, backup
        /// The dynamic files next to zoo.cfg: the current members, and the proposed ones.
        case members, proposal
        /// A former history with its folder, and the files that decide about it.
        case former
        /// Directories and all other files.
        case other

        /// Whether the file contains an accepted or current epoch.
        var isEpoch: Bool { self == .acceptedEpoch || self == .currentEpoch }

        /// Whether the file contains members of the ensemble.
        var isOfMembers: Bool {
            switch self {
            case .configuration, .backup, .members, .proposal: true
            case .log, .snapshot, .acceptedEpoch, .currentEpoch, .former, .other: false
            }
        }
    }

    /// An activity in which a server changes its files.
    package enum Activity: String, CaseIterable, Sendable {
        /// Starting, before the server reads any data.
        case starting
        /// Reading the database, and repairing files after a crash.
        case recovering
        /// Writing transactions to the log.
        case logging
        /// Extending the log file in advance, while no client waits.
        case preallocating
        /// Writing a snapshot in the background.
        case snapshotting
        /// Saving the whole database that the leader has sent.
        case saving
        /// Removing transactions that the leader does not have.
        case truncating
        /// Making or removing a former history, within any other activity.
        case settingAside
        /// Writing an epoch file.
        case promising
        /// Removing files that no restart needs.
        case purging
        /// Writing the members of the ensemble.
        case reconfiguring
    }

    /// The operation.
    package var step: Step
    /// The kind of the file.
    package var content: Content
    /// The activity of the server; nil for any activity.
    package var activity: Activity?

    package init(_ step: Step, _ content: Content, _ activity: Activity? = nil) {
        self.step = step
        self.content = content
        self.activity = activity
    }

    /// Returns whether a change takes place at this crash point.
    func covers(_ change: CrashPoint) -> Bool {
        step == change.step && (activity == nil || activity == change.activity)
            && (content == change.content || change.content == .other)
    }

    /// The crash point as readable text.
    package var description: String {
        "\(step.rawValue) \(content.rawValue)" + (activity.map { ", \($0.rawValue)" } ?? "")
    }
}

extension CrashPoint.Content {
    private static let beginnings: [(name: String.UTF8View, content: CrashPoint.Content)] = [
        ("log.".utf8, .log), ("snapshot.".utf8, .snapshot),
        ("unfinished-snapshot.".utf8, .snapshot),
        ("acceptedEpoch".utf8, .acceptedEpoch), ("currentEpoch".utf8, .currentEpoch),
        ("zoo.cfg.bak".utf8, .backup), ("zoo.cfg.dynamic.next".utf8, .proposal),
        ("zoo.cfg.dynamic.".utf8, .members), ("zoo.cfg".utf8, .configuration),
        ("cut-".utf8, .former), ("diverged-".utf8, .former), ("differing-".utf8, .former),
        ("committedZxid".utf8, .former), ("epochMarks".utf8, .former),
        ("rejectedHistory".utf8, .former),
    ]

    /// Returns the kind of a file from its name.
    init(of path: String) {
        // This runs for every change of a disk, so it compares bytes, which is faster than
        // characters.
        let cut = path.utf8.lastIndex(of: UInt8(ascii: "/"))
        let name = path.utf8[(cut.map(path.utf8.index(after:)) ?? path.startIndex)...]
        let isBelowFolder = path.utf8.count { $0 == UInt8(ascii: "/") } > 3
        let named = Self.beginnings.first { name.starts(with: $0.name) }?.content
        self = isBelowFolder ? .former : named ?? .other
    }
}
