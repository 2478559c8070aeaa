import AviaryRecords
package import ServerCore
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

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

    /// Writes all bytes, however long that takes; returns false after an error.
    static func write(_ all: ArraySlice<UInt8>, to descriptor: CInt) -> Bool {
        var bytes = all
        while !bytes.isEmpty {
            let count = unsafe bytes.withUnsafeBytes { unsafe Platform.write($0, descriptor) }
            guard count > 0 else { return false }
            bytes = bytes.dropFirst(count)
        }
        return true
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

private enum Platform {
    @unsafe static func write(
        _ bytes: UnsafeRawBufferPointer, _ descriptor: CInt
    ) -> Int {
        #if canImport(Darwin)
            unsafe Darwin.write(descriptor, bytes.baseAddress, bytes.count)
        #elseif canImport(Glibc)
            unsafe Glibc.write(descriptor, bytes.baseAddress, bytes.count)
        #else
            unsafe Musl.write(descriptor, bytes.baseAddress, bytes.count)
        #endif
    }
}
