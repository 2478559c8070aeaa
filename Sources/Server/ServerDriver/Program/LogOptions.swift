package import ServerCore

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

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
            level: unsafe getenv("AVIARY_LOG_LEVEL").map { unsafe String(cString: $0) },
            format: unsafe getenv("AVIARY_LOG_FORMAT").map { unsafe String(cString: $0) })
    }

    /// Opens the file in `AVIARY_LOG_FILE`, if that is set.
    private mutating func openCopy() {
        guard let path = unsafe getenv("AVIARY_LOG_FILE") else { return }
        let file = unsafe open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, mode_t(0o644))
        if file >= 0 { copy = LogOutput(file) }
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
