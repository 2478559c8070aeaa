import AviaryRecords
import Formats
package import ServerCore

/// The log of a server.
///
/// Each line has the time, the level, the server and the message, as plain text or JSON.
package struct ServerLog: Sendable {
    /// The most scalars of a message.
    private static let lengthMax = 8000

    private let name: String
    private let options: LogOptions
    /// Gets the messages in place of standard output, if there is one.
    private let reader: (@Sendable (LogLevel, String) -> Void)?

    /// Creates a log whose lines contain the name of the server.
    package init(
        name: String, _ options: LogOptions = LogOptions(),
        reader: (@Sendable (LogLevel, String) -> Void)? = nil
    ) {
        self.name = name
        self.options = options
        self.reader = reader
    }

    /// Writes a line to standard output if its level is high enough.
    package func write(_ level: LogLevel, _ message: @autoclosure () -> String) {
        guard level >= options.least else { return }
        if let reader { return reader(level, message()) }
        let now = Clock.now().wallMilliseconds
        let line = line(level, message(), wallMilliseconds: now)
        LogOutput.standard.write(line) { notice(ofLost: $0) }
        options.copy?.write(line) { notice(ofLost: $0) }
    }

    /// Returns the line that takes the place of lost ones.
    func notice(ofLost count: Int) -> String {
        line(
            .error, "\(count) lines of this log are lost, because its reader did not take them",
            wallMilliseconds: Clock.now().wallMilliseconds)
    }

    /// Writes a line with the level INFO.
    package func inform(_ message: String) { write(.info, message) }

    /// Returns the line for a message.
    func line(_ level: LogLevel, _ message: String, wallMilliseconds: Int64) -> String {
        let (date, clock) = CalendarDate.parts(milliseconds: wallMilliseconds)
        let fraction = String(1000 + wallMilliseconds % 1000).dropFirst()
        // An audit entry cleans its own fields. No other line has tabs, so none can imitate one.
        let isAudit = message.hasPrefix("audit: ")
        let message = isAudit ? message : PlainText.shortened(message, to: ServerLog.lengthMax)
        guard options.isJSON else {
            let text = isAudit ? PlainText.fields(message) : PlainText.line(message)
            // The format is `2026-11-21 02:40:01,123`, in UTC.
            return "\(date) \(clock),\(fraction) \(ServerLog.label(level)) [\(name)] \(text)\n"
        }
        let word = ServerLog.label(level).trimmingSuffix
        return "{\"time\":\"\(date)T\(clock).\(fraction)Z\",\"level\":\"\(word)\",\"server\":"
            + JSONValue.string(name).text(.log) + ",\"message\":"
            + JSONValue.string(message).text(.log) + "}\n"
    }

    private static func label(_ level: LogLevel) -> String {
        switch level {
        case .debug: "DEBUG"
        case .info: "INFO "
        case .warning: "WARN "
        case .error: "ERROR"
        }
    }
}

extension String {
    /// The text without spaces at the end.
    fileprivate var trimmingSuffix: Substring { self.prefix { $0 != " " } }
}
