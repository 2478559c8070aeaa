// A small `curl` for health checks and scripts that ask the AdminServer. The real curl would bring
// ten libraries into the image.

import ServerProbes
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// One request over HTTP.
struct Curl {
    /// A failed request, with the exit code that curl uses for it.
    private struct Failure: Error {
        var code: Int32
        var message: String
    }

    private let options: CurlOptions
    private let begun = Curl.now()

    /// Runs curl with these arguments, and returns its exit code.
    static func run(_ words: [String]) -> Int32 {
        let options: CurlOptions
        do throws(CurlOptions.Refusal) {
            options = try CurlOptions(words)
        } catch {
            Program.note("curl: (\(error.code)) \(error.message)")
            return error.code
        }
        return Curl(options: options).run()
    }

    private init(options: CurlOptions) { self.options = options }

    private func run() -> Int32 {
        var status = 0
        var code: Int32 = 0
        do throws(Failure) {
            try exchange(&status)
        } catch {
            code = error.code
            if !options.isSilent || options.showsErrors {
                Program.note("curl: (\(code)) \(error.message)")
            }
        }
        _ = Curl.put(Array(options.footer(status).utf8)[...], to: STDOUT_FILENO)
        return code
    }

    private static func now() -> Double {
        var time = timespec()
        unsafe clock_gettime(CLOCK_MONOTONIC, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }

    private func exchange(_ status: inout Int) throws(Failure) {
        let socket = try connect()
        defer { close(socket) }
        let host = options.host.contains(":") ? "[\(options.host)]" : options.host
        var lines = ["\(options.method) \(options.path) HTTP/1.0", "Host: \(host):\(options.port)"]
        lines += ["User-Agent: curl/8 (aviary)", "Accept: */*"] + options.headers
        if options.method == "POST" { lines.append("Content-Length: 0") }
        let request = lines.joined(separator: "\r\n") + "\r\n\r\n"
        guard Curl.put(Array(request.utf8)[...], to: socket) else {
            throw Failure(code: 55, message: "The request could not be sent")
        }
        let (head, begin) = try readHead(socket)
        var rest = begin
        let fields = head.unicodeScalars.split { $0 == "\n" || $0 == "\r" }
            .map { String(Substring($0)) }
        status = Int(fields.first?.split(separator: " ").dropFirst().first ?? "") ?? 0
        guard status > 0 else { throw Failure(code: 1, message: "The answer is not HTTP") }
        func field(_ name: String) -> String? {
            fields.first { $0.lowercased().hasPrefix(name + ":") }
                .map { String($0.dropFirst(name.count + 1).drop { $0 == " " }) }
        }
        if options.fails, status >= 400 {
            throw Failure(code: 22, message: "The requested URL returned error: \(status)")
        }
        if options.followsRedirects, (300..<400).contains(status), let place = field("location") {
            throw Failure(
                code: 47, message: "This curl follows no redirects. The page is at \(place)")
        }
        if field("transfer-encoding") != nil {
            throw Failure(
                code: 56, message: "This curl cannot read chunked answers")
        }
        let target = try open()
        defer { if target != STDOUT_FILENO { close(target) } }
        if options.includesHead { try write(Array(head.utf8)[...], target) }
        var left = options.method == "HEAD" ? 0 : field("content-length").flatMap { Int($0) }
        while left != 0 {
            if rest.isEmpty { rest = try receive(socket) }
            if rest.isEmpty { break }
            try write(rest.prefix(left ?? .max), target)
            left = left.map { max(0, $0 - rest.count) }
            rest = []
        }
        if let left, left > 0 {
            throw Failure(code: 18, message: "The connection ended \(left) bytes too early")
        }
    }

    private func connect() throws(Failure) -> CInt {
        let patience = [options.seconds, options.connectSeconds].compactMap { $0 }.min()
        let dialer = Dialer(
            host: options.host, port: options.port, version: options.version,
            seconds: patience.map { Int($0.rounded(.up)) })
        do throws(Dialer.Failure) {
            return try dialer.connect()
        } catch {
            switch error {
            case .unknownHost:
                throw Failure(code: 6, message: "Could not resolve host: \(options.host)")
            case .noAnswer(let reason):
                throw Failure(
                    code: reason == ETIMEDOUT ? 28 : 7,
                    message: "Failed to connect to \(options.host) port \(options.port): "
                        + "\(unsafe String(cString: strerror(reason)))")
            }
        }
    }

    /// Returns the head of the answer with its empty line, and the bytes received after it.
    private func readHead(_ socket: CInt) throws(Failure) -> (String, ArraySlice<UInt8>) {
        var received: [UInt8] = []
        let end = Array("\r\n\r\n".utf8)
        while received.count < 1 << 20 {
            let bytes = try receive(socket)
            guard !bytes.isEmpty else { break }
            let start = max(0, received.count - end.count)
            received += bytes
            if let found = received[start...].firstRange(of: end) {
                let head = String(decoding: received[..<found.upperBound], as: UTF8.self)
                return (head, received[found.upperBound...])
            }
        }
        throw Failure(code: 52, message: "Empty reply from server")
    }

    /// Returns the received bytes; empty at the end of the connection.
    private func receive(_ socket: CInt) throws(Failure) -> ArraySlice<UInt8> {
        while true {
            let left = options.seconds.map { max(0, Int(($0 - Curl.now() + begun) * 1000)) }
            let events = Dialer.wait([pollfd(fd: socket, events: Int16(POLLIN), revents: 0)], left)
            guard events != nil else {
                throw Failure(
                    code: 28, message: "No complete answer within \(options.seconds ?? 0) s")
            }
            var buffer = [UInt8](repeating: 0, count: 65536)
            let count = unsafe buffer.withUnsafeMutableBytes {
                unsafe read(socket, $0.baseAddress, $0.count)
            }
            if count >= 0 { return buffer[..<count] }
            guard errno == EINTR || errno == EAGAIN else {
                throw Failure(code: 56, message: "The connection was reset")
            }
        }
    }

    // MARK: The page

    private func open() throws(Failure) -> CInt {
        guard let path = options.output, path != "-" else { return STDOUT_FILENO }
        let file = Platform.open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
        guard file >= 0 else {
            throw Failure(
                code: 23, message: "\(path): \(unsafe String(cString: strerror(errno)))")
        }
        return file
    }

    private func write(_ bytes: ArraySlice<UInt8>, _ target: CInt) throws(Failure) {
        guard Curl.put(bytes, to: target) else {
            throw Failure(code: 23, message: "The page could not be written")
        }
    }

    private static func put(_ bytes: ArraySlice<UInt8>, to target: CInt) -> Bool {
        var rest = bytes
        while !rest.isEmpty {
            let count = unsafe rest.withUnsafeBytes {
                unsafe Glue.write(target, $0.baseAddress, $0.count)
            }
            if count > 0 { rest = rest.dropFirst(count) }
            guard count <= 0 else { continue }
            guard errno == EINTR || errno == EAGAIN else { return false }
            _ = Dialer.wait([pollfd(fd: target, events: Int16(POLLOUT), revents: 0)], 1000)
        }
        return true
    }
}

/// The system call whose name is hidden by a method of `Curl`.
private enum Glue {
    @unsafe static func write(_ file: CInt, _ bytes: UnsafeRawPointer?, _ count: Int) -> Int {
        #if canImport(Darwin)
            unsafe Darwin.write(file, bytes, count)
        #elseif canImport(Glibc)
            unsafe Glibc.write(file, bytes, count)
        #else
            unsafe Musl.write(file, bytes, count)
        #endif
    }
}
