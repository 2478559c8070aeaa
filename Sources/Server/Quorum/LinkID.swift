/// The number of a connection between two servers, on the election port or on the quorum port.
///
/// The peer allocates all numbers (`QuorumPeer.newLink()`) and never reuses one. So it can
/// recognise and ignore late events of a connection that it has already forgotten.
package struct LinkID: Hashable, Comparable, Sendable {
    /// The number itself; the first link has 1.
    package var rawValue: UInt64

    /// Makes a link from its number.
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }

    /// Orders links by age: the older link comes first.
    package static func < (left: LinkID, right: LinkID) -> Bool { left.rawValue < right.rawValue }
}

extension LinkID: CustomStringConvertible {
    /// The number after a hash sign, such as `#3`.
    package var description: String { "#\(rawValue)" }
}
