package import ServerCore
import SystemCalls

/// The options of a server's log: its lowest level and its format.
package struct LogOptions: Equatable, Sendable {
    /// The lowest level that is written.
    package var least: LogLevel
    /// Whether each message is a line of JSON, for log collectors.
    ///
    /// Otherwise it is a line of plain text.
    package var isJSON: Bool
    /// The file that gets a copy of all lines; nil if there is none.
    private(set) var copy: LogOutput?

    /// Creates options.
    ///
    /// The default is plain text from the level INFO upwards.
    package init(least: LogLevel = .info, isJSON: Bool = false) {
        self.least = least
        self.isJSON = isJSON
    }

    /// Reads `AVIARY_LOG_LEVEL` and `AVIARY_LOG_FORMAT`.
    ///
    /// Unknown values count as unset.
    package static func ofEnvironment() -> LogOptions {
        LogOptions(
            level: ProcessEnvironment["AVIARY_LOG_LEVEL"],
            format: ProcessEnvironment["AVIARY_LOG_FORMAT"])
    }

    /// Opens the file in `AVIARY_LOG_FILE`, if that is set.
    private mutating func openCopy() {
        guard let path = ProcessEnvironment["AVIARY_LOG_FILE"],
            let file = try? Descriptor.open(path, [.write, .create, .append])
        else { return }
        copy = LogOutput(file)
    }

    /// Creates options from words such as `debug`, `WARN` and `json`.
    package init(level: String?, format: String?) {
        let least: LogLevel =
            switch level?.lowercased() {
            case "trace", "debug", "all": .debug
            case "warn", "warning": .warning
            case "error", "fatal", "off": .error
            default: .info
            }
        self.init(least: least, isJSON: format?.lowercased() == "json")
        openCopy()
    }
}
