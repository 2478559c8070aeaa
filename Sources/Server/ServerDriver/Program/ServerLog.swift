import AviaryRecords
package import ServerCore
import SystemCalls

/// The log of a server.
///
/// Each line has the time, the level, the server and the message, as plain text or JSON.
package struct ServerLog: Sendable {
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
        guard options.isJSON else {
            // The format is `2026-11-21 02:40:01,123`, in UTC.
            return "\(date) \(clock),\(fraction) \(ServerLog.label(level)) [\(name)] \(message)\n"
        }
        let word = ServerLog.label(level).trimmingSuffix
        return "{\"time\":\"\(date)T\(clock).\(fraction)Z\",\"level\":\"\(word)\",\"server\":"
            + ServerLog.quoted(name) + ",\"message\":" + ServerLog.quoted(message) + "}\n"
    }

    private static func label(_ level: LogLevel) -> String {
        switch level {
        case .debug: "DEBUG"
        case .info: "INFO "
        case .warning: "WARN "
        case .error: "ERROR"
        }
    }

    /// Returns a JSON string, always on one line.
    static func quoted(_ text: String) -> String {
        var result = "\""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\"": result += "\\\""
            case "\\": result += "\\\\"
            case "\n": result += "\\n"
            default:
                if scalar.value < 0x20 || scalar.value == 0x7F {
                    let digits = String(scalar.value, radix: 16)
                    result += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
                } else {
                    result.unicodeScalars.append(scalar)
                }
            }
        }
        return result + "\""
    }
}

extension String {
    /// The text without spaces at the end.
    fileprivate var trimmingSuffix: Substring { self.prefix { $0 != " " } }
}
