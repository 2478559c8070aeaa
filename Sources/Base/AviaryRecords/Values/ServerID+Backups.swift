// The ids with which backups observe an ensemble.

extension ServerID {
    /// The numbers from which a backup chooses its id.
    package static let numbersOfBackups: Range<Int64> = 1 << 40..<1 << 62

    /// Whether an observer with this id is a backup.
    package var isOfBackup: Bool { ServerID.numbersOfBackups.contains(rawValue) }
}
