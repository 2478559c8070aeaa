/// A failure of the disk, or of the data on it.
///
/// The description is for the operator: what happened, in which file, where in it, and what to do
/// next.
package struct StorageError: Error, Equatable, Sendable {
    /// The exit code of a server that cannot continue because of such an error.
    package static let exitCode: Int32 = 10

    /// The kind of failure, which decides how a server reacts.
    package enum Code: Hashable, Sendable {
        /// The file or directory does not exist.
        case notFound
        /// The disk is full.
        case noSpace
        /// The operating system denies the access.
        case permission
        /// Another system call failed.
        case inputOutput
        /// The data on the disk is not the data that was written.
        case damaged
        /// The files are valid, but starting from them could lose acknowledged data.
        case refused
        /// An earlier write or sync has failed, so later writes are not certain.
        case poisoned
        /// The simulated machine has lost its power; only in tests.
        case crashed
    }

    /// The kind of failure.
    package var code: Code
    /// A description of the failure, as a clause without the name of the file.
    package var message: String
    /// The affected file or directory.
    package var path: String
    /// The offset in the file, if it is known.
    package var offset: Int64?
    /// The next step for the operator.
    package var advice: String
    /// Whether whole files of the history are gone, on a disk that works.
    ///
    /// A server with a leader can then get the database from it.
    package var lacksHistory = false

    /// Makes an error about the file at `path`; by default with the advice for `code`.
    package init(
        _ code: Code, _ message: String, path: String, offset: Int64? = nil, advice: String? = nil
    ) {
        self.code = code
        self.message = message
        self.path = path
        self.offset = offset
        self.advice = advice ?? code.advice
    }

    /// Makes the error for a file that has more bytes than its reader takes.
    package init(_ path: String, exceeds sizeMax: Int) {
        let unit = [(1 << 20, "MiB"), (1 << 10, "KiB")].first { sizeMax.isMultiple(of: $0.0) }
        let limit = unit.map { "\(sizeMax / $0.0) \($0.1)" } ?? "\(sizeMax) bytes"
        self.init(
            .refused, "is larger than \(limit)", path: path,
            advice: "check that it is the right file")
    }

    /// Makes an error about a history of which whole files are gone.
    init(lacking message: String, path: String, advice: String) {
        self.init(.refused, message, path: path, advice: advice)
        lacksHistory = true
    }
}

extension StorageError.Code {
    var advice: String {
        switch self {
        case .notFound: "check the path"
        case .noSpace: "free space on that disk and start the server again"
        case .permission: "give the server's user the right to read and write it"
        case .inputOutput: "check the disk (the kernel's log says more), then start again"
        case .damaged:
            "if other servers of the ensemble work, move the version-2 directories away and "
                + "start again: the server fetches the database from them"
        case .refused: "see the message"
        case .poisoned: "start the server again: it keeps all data that is certain"
        case .crashed: "restart the simulated machine"
        }
    }
}

extension StorageError: CustomStringConvertible {
    /// The place, the failure and the next step, as one sentence.
    package var description: String {
        let place = offset.map { "\(path) at offset \($0)" } ?? path
        return "\(place): \(message); \(advice)"
    }

    /// Returns the file, the place in it and what is wrong there, if the line of a server's log
    /// describes damaged data.
    package static func damage(in line: String) -> String? {
        guard let end = line.firstRange(of: "; " + Code.damaged.advice)?.lowerBound,
            let start = line[..<end].firstIndex(of: "/")
        else { return nil }
        return String(line[start..<end])
    }
}
