import NIOCore

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

extension Error {
    /// The reason of a socket error in the words of the system, without function names.
    var inWords: String {
        guard let failure = self as? IOError else { return "\(self)" }
        return unsafe String(cString: strerror(failure.errnoCode))
    }
}
