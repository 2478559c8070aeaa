package import AviaryRecords
import Crypto
import Formats

/// The numbers that represent sessions in an answer over HTTP.
///
/// The password of a session follows from its id, in every ZooKeeper server: a client that knows
/// the id can take over the session. The AdminServer answers every client, so it shows the ids only
/// to administrators. Other clients see negative numbers, which no id is, and which are the same in
/// every answer.
package struct SessionNames: Sendable {
    /// The note in an answer that its session ids are not the real ones.
    static let note = JSONValue.Field(
        "session_ids",
        .string("hidden: send an Authorization header, as for the command snapshot, to see them"))

    /// The secret from which the numbers are computed; nil shows the ids.
    let secret: UInt64?

    /// The name of a session in the console: its id, or `hidden` and a word.
    package func text(_ session: SessionID) -> String {
        guard secret != nil else { return session.description }
        let digits = UInt64(bitPattern: number(session)) & 0xffff_ffff_ffff
        return "hidden \(String(digits, radix: 36))"
    }

    func number(_ session: SessionID) -> Int64 {
        guard let secret, session != .none else { return session.rawValue }
        var hash = SHA256()
        for word in [secret, UInt64(bitPattern: session.rawValue)] {
            hash.update(data: (0..<8).map { UInt8(truncatingIfNeeded: word >> ($0 * 8)) })
        }
        let value = hash.finalize().prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
        return Int64(bitPattern: value | 1 << 63)
    }
}
