package import Messages
package import Storage

/// Where a restore or a recovery sends what the user must know while it works.
package struct RecoveryOutput {
    /// Takes a part of the result, and returns even if nothing reads the result any more.
    let show: (Message) -> Void
    /// Takes warnings and advice.
    let note: (Message) -> Void
    /// Wraps a file system from which a long history is read, to show the progress.
    let reading: (any FileSystem) -> any FileSystem

    package init(
        show: @escaping (Message) -> Void, note: @escaping (Message) -> Void,
        reading: @escaping (any FileSystem) -> any FileSystem
    ) {
        (self.show, self.note, self.reading) = (show, note, reading)
    }
}
