/// The number by which a ticket names the key of its service (kvno).
///
/// It is only a hint: it is neither encrypted nor signed, and the key must still decrypt the ticket.
enum TicketKeyVersion {
    /// The DER tags that lead to it: the token, AP-REQ, its ticket, and `enc-part` (RFC 4120).
    private static let tags: [UInt8] = [0x60, 0x6e, 0x30, 0xa3, 0x61, 0x30, 0xa3, 0x30, 0xa1, 0x02]

    /// Returns the first token of a login with the version 0; nil if it has no version.
    ///
    /// The library then takes the newest key of the principal.
    static func cleared(in token: [UInt8]) -> [UInt8]? {
        var part = token[...]
        for tag in tags {
            guard let inner = content(of: tag, in: part) else { return nil }
            part = inner
        }
        var changed = token
        for place in part.indices { changed[place] = 0 }
        return changed
    }

    private static func content(of tag: UInt8, in values: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        var rest = values
        while let found = rest.popFirst(), var size = rest.popFirst().map({ Int($0) }) {
            if case let count = size - 0x80, count >= 0 {
                guard count <= 4 else { return nil }
                size = rest.prefix(count).reduce(0) { $0 * 256 + Int($1) }
                rest = rest.dropFirst(count)
            }
            if found == tag { return rest.prefix(size) }
            rest = rest.dropFirst(size)
        }
        return nil
    }
}
