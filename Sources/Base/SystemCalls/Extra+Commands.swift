// New files, and the local time of day.

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#else
    import Musl
#endif

extension SystemError {
    package static let nameTooLong = SystemError(ENAMETOOLONG)
}

extension Files {
    /// Writes a new file; fails if the path exists.
    package static func create(_ path: String, with bytes: [UInt8], mode: Int) throws(SystemError) {
        let descriptor = try Descriptor.open(path, [.write, .create, .exclusive], mode: mode)
        do { try Descriptor.write(bytes, to: descriptor) } catch {
            Descriptor.close(descriptor)
            throw error
        }
        // Some file systems report a full disk only here.
        guard close(descriptor) == 0 else { throw .last }
    }
}

extension WallClock {
    /// The time of day in this machine's time zone, such as `06:17:05`.
    package static var localTime: String {
        var now = time(nil)
        var parts = unsafe tm()
        unsafe localtime_r(&now, &parts)
        return unsafe [parts.tm_hour, parts.tm_min, parts.tm_sec].map {
            ($0 < 10 ? "0" : "") + String($0)
        }.joined(separator: ":")
    }
}
