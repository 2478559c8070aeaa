package import AviaryRecords

/// An answered request: who has asked for what, and where its time went.
///
/// The steps follow one another without a gap, so their sum is the whole time.
package struct RequestTrace: Equatable, Sendable {
    /// What a request waits for.
    package enum Cause: Int, CaseIterable, Sendable {
        /// Other requests: those before it on its connection, and those that keep the server busy.
        case turn
        /// The leader, from which a follower or an observer gets the transaction.
        case leader
        /// The log of this server.
        case disk
        /// The logs of the other servers, and the network between them.
        case quorum
        /// The client, which has to take the answer.
        case sending

        /// The word for the log, the metrics and the spans.
        package var name: String {
            switch self {
            case .turn: "waiting"
            case .leader: "leader"
            case .disk: "disk"
            case .quorum: "quorum"
            case .sending: "sending"
            }
        }
    }

    /// A part of the time, spent on one cause.
    package struct Step: Equatable, Sendable {
        package let cause: Cause
        package let milliseconds: Int64
    }

    package let type: OpCode
    /// The path of the request, or the first one if it has several; nil if there is none.
    package let path: Path?
    /// The client's address, 4 or 16 bytes.
    package let address: [UInt8]
    /// The client's port.
    package let port: UInt16
    /// The result that the client gets.
    package internal(set) var code = ErrorCode.ok
    /// The bytes of the answer.
    package internal(set) var answerSize = 0
    /// Whether the request was chosen as an example of all requests.
    package internal(set) var isSample = false
    /// The arrival of the request, in monotonic milliseconds.
    package let begin: Int64
    /// The end of the last step, in monotonic milliseconds.
    package private(set) var end: Int64
    /// The parts of the time, in order.
    ///
    /// None is empty, and a cause can occur twice.
    package private(set) var steps: [Step] = []

    init(_ type: OpCode, _ path: Path?, of connection: Connection, since begin: Int64) {
        self.type = type
        self.path = path
        self.address = connection.address
        self.port = connection.port
        self.begin = begin
        self.end = begin
    }

    /// Adds the time from the last step until `time`.
    ///
    /// A time before the last step adds nothing.
    mutating func spend(until time: Int64, on cause: Cause) {
        guard time > end else { return }
        if let last = steps.last, last.cause == cause {
            steps[steps.count - 1] = Step(
                cause: cause, milliseconds: last.milliseconds + time - end)
        } else {
            steps.append(Step(cause: cause, milliseconds: time - end))
        }
        end = time
    }

    /// The whole time of the request, in milliseconds.
    package var milliseconds: Int64 { end - begin }

    /// Returns the time that was spent on a cause, in milliseconds.
    package func milliseconds(on cause: Cause) -> Int64 {
        steps.reduce(0) { $1.cause == cause ? $0 + $1.milliseconds : $0 }
    }

    /// The client's address as text.
    package var host: String { AddressCredential.text(of: address) }

    /// The line for the log.
    var line: String {
        let parts = Cause.allCases.compactMap { cause in
            let time = milliseconds(on: cause)
            return time > 0 ? "\(cause.name) \(time) ms" : nil
        }
        return "Slow request: \(type.name)\(path.map { " " + $0.inLog } ?? "") of "
            + "/\(host):\(port) took \(milliseconds) ms: "
            + parts.joined(separator: ", ")
    }
}

extension Path {
    /// The path for the log: on one line, without control characters, and not too long.
    ///
    /// Clients choose the names of znodes, and could otherwise imitate another line.
    var inLog: String {
        let lengthMax = 200
        // A letter has at most 4 bytes.
        let start = String(decoding: bytes.prefix(4 * lengthMax), as: UTF8.self).unicodeScalars
        let letters = start.prefix(lengthMax).map { letter -> Unicode.Scalar in
            switch letter.properties.generalCategory {
            case .control, .format, .lineSeparator, .paragraphSeparator: "?"
            default: letter
            }
        }
        let isWhole = letters.count == start.count && bytes.count <= 4 * lengthMax
        return String(String.UnicodeScalarView(letters)) + (isWhole ? "" : "…")
    }
}
