// A small `nc` for health checks. The busybox in the image has an `nc` without -z, -v, -q and -N,
// and a container stays unhealthy as long as its check cannot run.

import SystemCalls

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
    var timeout: Int?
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
                        timeout = seconds == 0 ? nil : seconds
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
package struct NetworkCat {
    private let options: NetworkCatOptions

    /// Runs `nc` and returns its exit code: 0 if connected, 1 if not.
    ///
    /// Busybox runs instead if an argument is not supported here.
    package static func run(_ words: [String]) -> Int32 {
        guard let options = NetworkCatOptions(words) else {
            _ = OwnProcess.replace(with: ["busybox", "nc"] + words)
            printError("nc: nc [-46Nnvz] [-q SECONDS] [-w SECONDS] HOST PORT")
            return 1
        }
        return NetworkCat(options: options).run()
    }

    private func run() -> Int32 {
        var isReached = false
        for port in options.ports {
            guard let socket = connect(port) else { continue }
            isReached = true
            if options.isVerbose {
                printError("Connection to \(options.host) \(port) port [tcp/*] succeeded!")
            }
            defer { Descriptor.close(socket) }
            if !options.isProbe, !exchange(socket) { return 1 }
        }
        return isReached ? 0 : 1
    }

    /// Returns a connected socket, to the first address that answers.
    private func connect(_ port: Int) -> CInt? {
        let dialer = Dialer(
            host: options.host, port: port, version: options.version, isNumeric: options.isNumeric,
            seconds: options.timeout)
        do throws(Dialer.Failure) {
            return try dialer.connect()
        } catch {
            switch error {
            case .unknownHost(let reason): printError("nc: \(options.host): \(reason)")
            case .noAnswer(let reason):
                guard options.isVerbose || !options.isProbe else { break }
                printError(
                    "nc: connect to \(options.host) port \(port) (tcp) failed: \(reason)")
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
            let input = isInputOpen && unsent.isEmpty ? Descriptor.standardInput : -1
            let resting =
                !isInputOpen && unsent.isEmpty ? options.rest.flatMap { $0 < 0 ? nil : $0 } : nil
            let ready = Descriptor.wait(
                toRead: [socket, input], toWrite: unsent.isEmpty ? [] : [socket],
                seconds: (resting ?? options.timeout).map(Double.init) ?? .infinity)
            guard !ready.isEmpty else { return resting != nil || hasReceived || !hasSent }
            // The socket does not block, so the read does no harm if it is only ready for writing.
            if ready.contains(socket) {
                do {
                    let bytes = try Descriptor.read(socket)
                    guard !bytes.isEmpty,
                        (try? Descriptor.write(bytes, to: Descriptor.standardOutput)) != nil
                    else { return true }
                    hasReceived = true
                } catch {
                    guard error == .wouldBlock else { return true }
                }
            }
            if ready.contains(input) {
                unsent = ((try? Descriptor.read(input)) ?? [])[...]
                hasSent = hasSent || !unsent.isEmpty
                if unsent.isEmpty {
                    isInputOpen = false
                    // A server that received no data has nothing to answer, and could wait forever.
                    let closes = options.closesAtEnd || (options.rest ?? -1) >= 0 || !hasSent
                    if closes { StreamSocket.stopSending(socket) }
                }
            }
            guard !unsent.isEmpty else { continue }
            do { unsent = unsent.dropFirst(try StreamSocket.sendSome(unsent, to: socket)) } catch {
                guard error == .wouldBlock else { return true }
            }
        }
    }
}
