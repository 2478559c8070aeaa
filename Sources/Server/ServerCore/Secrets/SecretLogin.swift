import AviaryJute
package import AviaryRecords

/// The login by which two servers prove to each other that they know the same secret.
///
/// It takes one round trip before any other data. The caller sends its introduction. The other server
/// answers with its own and a proof, and the caller sends its proof. Each proof is an HMAC of both
/// introductions, which have random numbers, so a recorded login is of no use.
///
/// The caller checks the id of the server that answers. Otherwise a program at the port of a stopped
/// member could pass the login on to a running one.
package struct SecretLogin: Sendable {
    package enum Step: Equatable, Sendable {
        case send([UInt8])
        /// The login has succeeded; `rest` are the first bytes of the protocol that follows it.
        case proved(secret: Int64, ServerID, SecretReport, rest: [UInt8])
        /// The caller has begun without a login, with these bytes.
        case absent([UInt8])
        /// The connection must close; the text is the reason for the log.
        case failed(String)
    }

    package static let nonceSize = 16
    /// A negative number and no version of the election protocol, so other servers close the connection.
    private static let magic: [UInt8] = [0xA7] + "viary".utf8 + [0, 1]
    private static let introductionSize = 8 + nonceSize + 8 * (3 + SecretState.acceptedCountMax)
    private static let proofSize = 32

    private let secrets: [ServerSecret]
    private let own: [UInt8]
    /// The server that this one has dialed; nil on the side that is dialed.
    private let callee: ServerID?
    private var bytes: [UInt8] = []
    private var hasAnswered = false

    /// Creates a login; `nonce` are bytes that cannot be predicted.
    package init(
        _ state: SecretState, of server: ServerID, dialing callee: ServerID?, nonce: [UInt8]
    ) {
        self.callee = callee
        secrets = state.accepted.filter { $0 != .off }
        let ids =
            secrets.map(\.id)
            + repeatElement(0, count: SecretState.acceptedCountMax - secrets.count)
        own = JuteWriter.bytes(capacity: Self.introductionSize) { writer in
            writer.writeBytes(Self.magic + nonce)
            for number in [server.rawValue, state.wanted.id, Int64(state.phase.number)] + ids {
                writer.writeInt64(number)
            }
        }
    }

    /// The first bytes to send.
    package var opening: [UInt8] { callee == nil ? [] : own }

    /// Handles bytes from the other server.
    package mutating func received(_ more: [UInt8]) -> [Step] {
        bytes += more
        guard bytes.starts(with: Self.magic.prefix(bytes.count)) else {
            return [
                callee == nil ? .absent(bytes) : .failed("it answered the login with other data")
            ]
        }
        guard bytes.count >= Self.introductionSize else { return [] }
        let other = Array(bytes.prefix(Self.introductionSize))
        let (first, second) = callee == nil ? (other, own) : (own, other)
        let (offered, known) = (
            Self.numbers(in: first).dropFirst(3), Self.numbers(in: second).dropFirst(3)
        )
        guard let id = known.first(where: { $0 != 0 && offered.contains($0) }),
            let secret = secrets.first(where: { $0.id == id })
        else { return [.failed("it has another secret")] }
        let proofs = (
            caller: secret.code(for: "caller", first + second),
            callee: secret.code(for: "callee", first + second)
        )
        var steps: [Step] = []
        if callee == nil, !exchange(&hasAnswered, with: true) {
            steps = [.send(own + proofs.callee)]
        }
        let rest = bytes.dropFirst(Self.introductionSize)
        guard rest.count >= Self.proofSize else { return steps }
        let numbers = Self.numbers(in: other)
        guard
            Array(rest.prefix(Self.proofSize)).matches(
                secret: callee == nil ? proofs.caller : proofs.callee),
            let phase = SecretPhase.allCases.first(where: { $0.number == numbers[2] })
        else { return [.failed("it does not know the secret")] }
        let server = ServerID(numbers[0])
        if let callee {
            guard server == callee else {
                return [.failed("it is server \(server), not \(callee)")]
            }
            steps = [.send(proofs.caller)]
        }
        let report = SecretReport(wanted: numbers[1], phase: phase)
        return steps + [
            .proved(secret: id, server, report, rest: Array(rest.dropFirst(Self.proofSize)))
        ]
    }

    /// Returns the server's id, its wanted secret, its phase, and the secrets that it accepts.
    private static func numbers(in introduction: [UInt8]) -> [Int64] {
        stride(from: magic.count + nonceSize, to: introductionSize, by: 8).map { start in
            introduction[start..<start + 8].reduce(0) { $0 << 8 | Int64($1) }
        }
    }
}
