// A small `curl` for health checks and scripts that ask the AdminServer. The real curl would bring
// ten libraries into the image.

import SystemCalls

/// One request over HTTP.
package struct Curl {
    /// A failed request, with the exit code that curl uses for it.
    private struct Failure: Error {
        var code: Int32
        var message: String
    }

    private let options: CurlOptions
    private let begun = MonotonicClock.seconds()

    /// Runs curl with these arguments, and returns its exit code.
    package static func run(_ words: [String]) -> Int32 {
        let options: CurlOptions
        do throws(CurlOptions.Refusal) {
            options = try CurlOptions(words)
        } catch {
            printError("curl: (\(error.code)) \(error.message)")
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
                printError("curl: (\(code)) \(error.message)")
            }
        }
        _ = Curl.put(Array(options.footer(status).utf8)[...], to: Descriptor.standardOutput)
        return code
    }

    private func exchange(_ status: inout Int) throws(Failure) {
        let socket = try connect()
        defer { Descriptor.close(socket) }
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
        if options.followsRedirects, (300..<400).contains(status), let url = field("location") {
            throw Failure(
                code: 47, message: "This curl follows no redirects. The page is at \(url)")
        }
        if field("transfer-encoding") != nil {
            throw Failure(
                code: 56, message: "This curl cannot read chunked answers")
        }
        let target = try open()
        defer { if target != Descriptor.standardOutput { Descriptor.close(target) } }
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
        let timeout = [options.seconds, options.connectSeconds].compactMap { $0 }.min()
        let dialer = Dialer(
            host: options.host, port: options.port, version: options.version,
            seconds: timeout.map { Int($0.rounded(.up)) })
        do throws(Dialer.Failure) {
            return try dialer.connect()
        } catch {
            switch error {
            case .unknownHost:
                throw Failure(code: 6, message: "Could not resolve host: \(options.host)")
            case .noAnswer(let reason):
                throw Failure(
                    code: reason == .timedOut ? 28 : 7,
                    message: "Failed to connect to \(options.host) port \(options.port): "
                        + "\(reason)")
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
            let left = (options.seconds ?? .infinity) - (MonotonicClock.seconds() - begun)
            guard !Descriptor.wait(toRead: [socket], seconds: left).isEmpty else {
                throw Failure(
                    code: 28, message: "No complete answer within \(options.seconds ?? 0) s")
            }
            do { return try Descriptor.read(socket)[...] } catch {
                guard error == .wouldBlock else {
                    throw Failure(code: 56, message: "The connection was reset")
                }
            }
        }
    }

    // MARK: The page

    private func open() throws(Failure) -> CInt {
        guard let path = options.output, path != "-" else { return Descriptor.standardOutput }
        do { return try Descriptor.open(path, [.write, .create, .truncate]) } catch {
            throw Failure(code: 23, message: "\(path): \(error)")
        }
    }

    private func write(_ bytes: ArraySlice<UInt8>, _ target: CInt) throws(Failure) {
        guard Curl.put(bytes, to: target) else {
            throw Failure(code: 23, message: "The page could not be written")
        }
    }

    private static func put(_ bytes: ArraySlice<UInt8>, to target: CInt) -> Bool {
        var rest = bytes
        while !rest.isEmpty {
            do { rest = rest.dropFirst(try Descriptor.writeSome(rest, to: target)) } catch {
                guard error == .wouldBlock else { return false }
                _ = Descriptor.wait(toWrite: [target], seconds: 1)
            }
        }
        return true
    }
}
