#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// Reads the small files that a client needs: certificates and keys.
enum FileContents {
    private static let sizeMax = 16 << 20

    /// The reason why a file cannot be read.
    struct Problem: Error {
        let reason: String
    }

    /// Returns the bytes of a file, without the mark that some editors put first.
    static func read(_ path: String) throws(Problem) -> [UInt8] {
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw problem() }
        defer { close(file) }
        var bytes: [UInt8] = []
        var part = [UInt8](repeating: 0, count: 64 << 10)
        while true {
            let count = unsafe part.withUnsafeMutableBytes { buffer in
                unsafe Self.read(file, into: buffer)
            }
            guard count >= 0 else { throw problem() }
            if count == 0 { break }
            bytes += part[..<count]
            guard bytes.count <= sizeMax else { throw Problem(reason: "it is too large") }
        }
        return bytes.starts(with: [0xef, 0xbb, 0xbf]) ? Array(bytes.dropFirst(3)) : bytes
    }

    private static func read(_ file: Int32, into buffer: UnsafeMutableRawBufferPointer) -> Int {
        while true {
            #if canImport(Darwin)
                let count = unsafe Darwin.read(file, buffer.baseAddress, buffer.count)
            #elseif canImport(Glibc)
                let count = unsafe Glibc.read(file, buffer.baseAddress, buffer.count)
            #else
                let count = unsafe Musl.read(file, buffer.baseAddress, buffer.count)
            #endif
            if count >= 0 || errno != EINTR { return count }
        }
    }

    private static func problem() -> Problem { Problem(reason: systemText(errno)) }
}

/// Returns the system's text for an error number.
func systemText(_ number: Int32) -> String { unsafe String(cString: strerror(number)) }
