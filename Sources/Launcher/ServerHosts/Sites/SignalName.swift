// Signals by name, because their numbers differ between platforms.

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The signals that the launcher sends.
enum SignalName {
    private static let all: [(name: String, number: CInt)] = [
        ("TERM", SIGTERM), ("KILL", SIGKILL), ("STOP", SIGSTOP), ("CONT", SIGCONT), ("NONE", 0),
    ]

    /// Returns the name of a signal; nil if the launcher does not use it.
    static func of(_ number: CInt) -> String? { all.first { $0.number == number }?.name }

    /// Returns the number of a signal on this platform; nil for an unknown name.
    static func number(_ name: String) -> CInt? { all.first { $0.name == name }?.number }
}
