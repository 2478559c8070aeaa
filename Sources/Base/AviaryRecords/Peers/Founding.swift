/// The identity of an ensemble that has no name in zoo.cfg: a random number from its first leader.
package struct Founding: Equatable, Sendable {
    /// The number; 0 if the server knows none, and so joins any ensemble.
    package var id: UInt64
    /// Whether a quorum has stored the number; until then, another leader can replace it.
    package var isAgreed: Bool

    package init(id: UInt64, isAgreed: Bool) { (self.id, self.isAgreed) = (id, isAgreed) }

    /// That of a server without data, or with the data of Apache ZooKeeper.
    package static let unknown = Founding(id: 0, isAgreed: false)
    /// That of all histories that Aviary has begun without a number.
    package static let unnumbered = Founding(id: 1, isAgreed: true)

    /// The form on disk and in an `EnsembleMark`; no name of an ensemble has a space.
    package var text: String { "\(isAgreed ? "agreed" : "proposed") \(String(id, radix: 16))" }

    /// Returns the name in an `EnsembleMark`, or the number of its founding; nil if it has neither.
    package static func identity(in mark: [UInt8]) -> String? {
        guard let founding = Founding(mark) else { return String(decoding: mark, as: UTF8.self) }
        return founding.id == 0 ? nil : String(founding.id, radix: 16)
    }

    /// Reads `text`; nil for any other bytes.
    package init?(_ bytes: [UInt8]) {
        let words = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace)
        guard words.count == 2, words[0] == "agreed" || words[0] == "proposed",
            let id = UInt64(words[1], radix: 16)
        else { return nil }
        self.init(id: id, isAgreed: words[0] == "agreed" && id != 0)
    }
}
