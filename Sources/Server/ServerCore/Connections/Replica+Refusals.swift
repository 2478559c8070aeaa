// The log lines about refused connections. Callers can repeat their causes without end.

import Configuration

extension Replica {
    /// Logs a line about a client, unless there were too many of this topic (`RepeatedLines`).
    func log(
        _ level: LogLevel, _ topic: String, of address: [UInt8], _ text: (String) -> String
    ) {
        let host = AddressCredential.text(of: address)
        let time = now.monotonicMilliseconds
        if let line = repeatedLines.line(topic, from: host, now: time, text(host)) {
            log(level, line)
        }
    }

    /// Logs why a connection is closed.
    func logClosing(_ connection: Connection, _ topic: String, _ reason: String) {
        log(.warning, topic, of: connection.address) {
            "Closing /\($0):\(connection.port): \(reason)"
        }
    }

    func noteTooManyConnections(of address: [UInt8]) {
        metrics.add(.connectionRejected)
        log(.warning, "connections", of: address) {
            "Too many connections from /\($0) - max is "
                + "\(settings.keys.connectionsPerAddressMax) (maxClientCnxns in zoo.cfg raises it)"
                + (settings.keys.connectionsMax > 0
                    ? ", \(settings.keys.connectionsMax) of all addresses (maxCnxns)" : "")
        }
    }

    /// Counts and logs a client that is refused because the process may open only `limit` files.
    package func refusedForOpenFiles(address: [UInt8], limit: Int, _ now: Moment) {
        self.now = now
        metrics.add(.connectionRejected)
        let count = clients.count
        log(.warning, "open files", of: address) {
            "Refusing a client from /\($0): this server may open only \(limit) files and has "
                + "\(count) connections of clients. It keeps the rest for its data and for other "
                + "servers. Look for a client that does not close its connections, or raise the "
                + "limit (ulimit -n, LimitNOFILE)"
        }
    }

    /// Names the protocol of a caller from its first four bytes; nil if it may be a client.
    ///
    /// No connect request is so long that its length looks like one of these beginnings.
    func foreignProtocol(beginning bytes: Int32) -> (name: String, reason: String)? {
        if bytes >> 16 == 0x1603 {
            return ("TLS", "the client uses TLS, but this port is for connections without TLS")
        }
        // The signature of the second version of PROXY is the lowest of these numbers.
        let binaryProxy: Int32 = 0x0D0A_0D0A
        guard bytes >= binaryProxy else { return nil }
        let letters = [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: bytes >> $0) }
        let text = bytes == binaryProxy ? "PROX" : String(decoding: letters, as: UTF8.self)
        switch text {
        case "GET ", "HEAD", "POST", "PUT ", "OPTI", "PRI ":
            let place = adminPort.map { "port \($0)" } ?? "the admin port (admin.enableServer)"
            return (
                "HTTP",
                "this is HTTP, but this port is for ZooKeeper's clients. For health checks, use "
                    + "/livez or /readyz at \(place)"
            )
        case "PROX":
            return (
                "PROXY",
                "this is the PROXY protocol, which ZooKeeper does not support. Turn it off in the "
                    + "load balancer (send-proxy, proxy_protocol)"
            )
        default:
            guard letters.allSatisfy({ (0x20...0x7E).contains($0) }) else { return nil }
            return ("text", "it sends '\(text)', which is neither a request nor a four letter word")
        }
    }
}
