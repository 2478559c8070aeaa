// A small `nc` for health checks. The busybox in the image has an `nc` without -z, -v, -q and -N,
// and a container stays unhealthy as long as its check cannot run.

import Specs

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The parsed arguments of `nc`.
struct NetworkCatOptions: Equatable {
    /// Whether to connect only, without any data (`-z`).
    var isProbe = false
    var isVerbose = false
    /// Whether to tell the other side when standard input ends (`-N`).
    var closesAtEnd = false
    /// Whether the host is a numeric address; names are then not resolved (`-n`).
    var isNumeric = false
    /// 4 or 6 to try only addresses of that IP version; nil for both.
    var version: Int?
    /// Seconds to wait for a connection, and later for the next data (`-w`).
    var patience: Int?
    /// Seconds to wait after the end of standard input (`-q`).
    var rest: Int?
    var host = ""
    var ports: [Int] = []

    /// Parses the arguments; nil if one is not supported here.
    init?(_ words: [String]) {
        var words = words[...]
        var operands: [String] = []
        while let word = words.popFirst() {
            if word == "--" {
                operands += words
                break
            }
            guard word.hasPrefix("-"), word.count > 1 else {
                operands.append(word)
                continue
            }
            var letters = word.dropFirst()
            while let letter = letters.popFirst() {
                switch letter {
                case "z": isProbe = true
                case "v": isVerbose = true
                case "N": closesAtEnd = true
                case "n": isNumeric = true
                case "4", "6": version = letter.wholeNumberValue
                case "w", "q":
                    let text = letters.isEmpty ? words.popFirst() ?? "" : String(letters)
                    letters = ""
                    guard let seconds = Int(text), seconds < 1_000_000,
                        seconds >= 0 || letter == "q"
                    else { return nil }
                    if letter == "w" {
                        patience = seconds == 0 ? nil : seconds
                    } else {
                        rest = seconds
                    }
                default: return nil
                }
            }
        }
        guard operands.count > 1, let host = operands.first else { return nil }
        self.host = host
        for operand in operands.dropFirst() {
            let ends = operand.split(separator: "-", omittingEmptySubsequences: false).map {
                Int($0)
            }
            guard ends.count < 3, let low = ends.first ?? nil, let high = ends.last ?? nil,
                (1...65535).contains(low), (low...65535).contains(high)
            else { return nil }
            ports += Array(low...high)
        }
        // Only a probe can have more than one port.
        guard isProbe || ports.count == 1 else { return nil }
    }
}

/// Connects standard input and output to a server.
struct NetworkCat {
    private let options: NetworkCatOptions

    /// Runs `nc` and returns its exit code: 0 if connected, 1 if not.
    ///
    /// Busybox runs instead if an argument is not supported here.
    static func run(_ words: [String]) -> Int32 {
        guard let options = NetworkCatOptions(words) else {
            var list = unsafe (["busybox", "nc"] + words).map { unsafe strdup($0) } + [nil]
            unsafe execvp("busybox", &list)
            Program.note("nc: nc [-46Nnvz] [-q SECONDS] [-w SECONDS] HOST PORT")
            return 1
        }
        // If standard input is closed, the first socket would get its descriptor.
        if fcntl(STDIN_FILENO, F_GETFD) < 0 { _ = unsafe open("/dev/null", O_RDONLY) }
        return NetworkCat(options: options).run()
    }

    private func run() -> Int32 {
        var isReached = false
        for port in options.ports {
            guard let socket = connect(port) else { continue }
            isReached = true
            if options.isVerbose {
                Program.note("Connection to \(options.host) \(port) port [tcp/*] succeeded!")
            }
            defer { close(socket) }
            if !options.isProbe, !exchange(socket) { return 1 }
        }
        return isReached ? 0 : 1
    }

    /// Returns a connected socket, to the first address that answers.
    private func connect(_ port: Int) -> CInt? {
        let dialer = Dialer(
            host: options.host, port: port, version: options.version, isNumeric: options.isNumeric,
            seconds: options.patience)
        do throws(Dialer.Failure) {
            return try dialer.connect()
        } catch {
            switch error {
            case .unknownHost(let reason): Program.note("nc: \(options.host): \(reason)")
            case .noAnswer(let code):
                guard options.isVerbose || !options.isProbe else { break }
                Program.note(
                    "nc: connect to \(options.host) port \(port) (tcp) failed: "
                        + "\(unsafe String(cString: strerror(code)))")
            }
            return nil
        }
    }

    // MARK: Data

    /// Sends standard input and prints the received data, until the other side closes.
    ///
    /// - Returns: false if the wait has timed out and the sent data got no answer.
    private func exchange(_ socket: CInt) -> Bool {
        var unsent: ArraySlice<UInt8> = []
        var isInputOpen = true, hasSent = false, hasReceived = false
        while true {
            let input = isInputOpen && unsent.isEmpty ? STDIN_FILENO : -1
            let wanted = POLLIN | (unsent.isEmpty ? 0 : POLLOUT)
            let resting =
                !isInputOpen && unsent.isEmpty ? options.rest.flatMap { $0 < 0 ? nil : $0 } : nil
            let events = Dialer.wait(
                [
                    pollfd(fd: socket, events: Int16(wanted), revents: 0),
                    pollfd(fd: input, events: Int16(POLLIN), revents: 0),
                ], (resting ?? options.patience).map { $0 * 1000 })
            guard let events else { return resting != nil || hasReceived || !hasSent }
            if events[0] & ~Int16(POLLOUT) != 0 {
                let bytes = NetworkCat.receive(socket)
                guard let bytes, !bytes.isEmpty else {
                    if bytes == nil, errno == EAGAIN || errno == EINTR { continue }
                    return true
                }
                hasReceived = true
                guard NetworkCat.put(bytes) else { return true }
            }
            if events[1] != 0 {
                let bytes = NetworkCat.receive(STDIN_FILENO)
                if bytes == nil, errno == EINTR { continue }
                unsent = bytes?[...] ?? []
                hasSent = hasSent || !unsent.isEmpty
                if unsent.isEmpty {
                    isInputOpen = false
                    // A server that received no data has nothing to answer, and could wait forever.
                    let closes = options.closesAtEnd || (options.rest ?? -1) >= 0 || !hasSent
                    if closes { shutdown(socket, CInt(SHUT_WR)) }
                }
            }
            if !unsent.isEmpty {
                let count = unsafe unsent.withUnsafeBytes {
                    unsafe write(socket, $0.baseAddress, $0.count)
                }
                if count > 0 { unsent = unsent.dropFirst(count) }
                if count < 0, errno != EAGAIN, errno != EINTR { return true }
            }
        }
    }

    /// Returns the available bytes: empty at the end, nil after an error.
    private static func receive(_ descriptor: CInt) -> [UInt8]? {
        var buffer = [UInt8](repeating: 0, count: 65536)
        let count = unsafe buffer.withUnsafeMutableBytes {
            unsafe read(descriptor, $0.baseAddress, $0.count)
        }
        return count < 0 ? nil : Array(buffer[..<count])
    }

    private static func put(_ bytes: [UInt8]) -> Bool {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = unsafe rest.withUnsafeBytes {
                unsafe write(STDOUT_FILENO, $0.baseAddress, $0.count)
            }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return false }
            rest = rest.dropFirst(count)
        }
        return true
    }
}
