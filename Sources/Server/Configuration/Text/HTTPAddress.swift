/// The address of an HTTP service, such as `http://host:4318`.
package struct HTTPAddress: Equatable, Sendable, CustomStringConvertible {
    /// Whether the service is reached with TLS.
    package var isSecure: Bool
    /// A name or an address; an IPv6 address without brackets.
    package var host: String
    package var port: UInt16
    /// The path without a slash at its end; empty for the root.
    package var path: String

    /// Reads a URL; nil if it is no HTTP URL, or has a user, a query or a fragment.
    package init?(_ text: String) {
        guard text.utf8.allSatisfy({ (0x21...0x7E).contains($0) }),
            !text.utf8.contains(where: { "@?#\"\\".utf8.contains($0) }),
            let colon = text.firstRange(of: "://")
        else { return nil }
        switch text[..<colon.lowerBound].lowercased() {
        case "http": isSecure = false
        case "https": isSecure = true
        default: return nil
        }
        let rest = text[colon.upperBound...]
        let place = rest.prefix { $0 != "/" }
        path = String(rest[place.endIndex...])
        while path.hasSuffix("/") { path.removeLast() }
        // An IPv6 address has colons of its own, so it stands in brackets.
        var name = place
        var digits: Substring?
        let end = place.lastIndex(of: "]") ?? place.startIndex
        if let colon = place[end...].lastIndex(of: ":") {
            name = place[..<colon]
            digits = place[place.index(after: colon)...]
        }
        if name.hasPrefix("["), name.hasSuffix("]") {
            name = name.dropFirst().dropLast()
        } else if name.contains(":") {
            return nil
        }
        host = String(name)
        guard !host.isEmpty, !host.contains(where: { "[]".contains($0) }) else { return nil }
        guard let digits else {
            port = isSecure ? 443 : 80
            return
        }
        guard let number = UInt16(digits), number > 0 else { return nil }
        port = number
    }

    /// The URL.
    package var description: String {
        let name = host.contains(":") ? "[\(host)]" : host
        return "http\(isSecure ? "s" : "")://\(name):\(port)\(path)"
    }
}
