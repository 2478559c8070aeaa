import AviaryJute
package import AviaryRecords

/// Helpers for hosts as users write them: names, IPv4 and IPv6 addresses.
package enum HostName {
    /// Whether the host always means the machine that uses it.
    package static func isLoopback(_ host: String) -> Bool {
        host.lowercased() == "localhost" || host == "::1"
            || host.hasPrefix("127.") && host.utf8.allSatisfy { $0 < UInt8(ascii: "A") }
    }

    /// Whether the host means every address of a machine.
    package static func isWildcard(_ host: String) -> Bool {
        Endpoint(host: ByteString(host), port: 0).isWildcard
    }

    /// Returns the host as it is written before `:PORT`.
    package static func bracketed(_ host: String) -> String {
        host.contains(":") && !host.hasPrefix("[") ? "[\(host)]" : host
    }

    /// Returns an address to listen at, as written in zoo.cfg; nil if the text is not one.
    ///
    /// `localhost` can be an IPv4 or an IPv6 address, so it becomes 127.0.0.1.
    package static func listenAddress(_ text: String) -> String? {
        var text = text
        if text.hasPrefix("["), text.hasSuffix("]") { text = String(text.dropFirst().dropLast()) }
        if text.lowercased() == "localhost" { return "127.0.0.1" }
        guard !text.isEmpty, !text.hasPrefix("-") else { return nil }
        let isIPv6 = text.contains(":")
        let isPlausible = text.utf8.allSatisfy { byte in
            UInt8(ascii: "0")...UInt8(ascii: "9") ~= byte || byte == UInt8(ascii: ".")
                || (isIPv6
                    ? byte == UInt8(ascii: ":") || byte == UInt8(ascii: "%")
                        || UInt8(ascii: "a")...UInt8(ascii: "f") ~= byte | 0x20
                    : byte == UInt8(ascii: "-")
                        || UInt8(ascii: "a")...UInt8(ascii: "z") ~= byte | 0x20)
        }
        // With a single colon the text is a host and a port.
        guard isPlausible, !isIPv6 || text.count(where: { $0 == ":" }) > 1 else { return nil }
        return text
    }
}

extension Endpoint {
    /// Whether the host stands for all addresses of a machine.
    package var isWildcard: Bool {
        ["0.0.0.0", "::", "0:0:0:0:0:0:0:0"].contains(host.description)
    }
}
