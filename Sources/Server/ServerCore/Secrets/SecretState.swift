import AviaryRecords

/// How far a server is with the secret that its file names.
package enum SecretPhase: String, CaseIterable, Comparable, Sendable {
    /// The server accepts the secret, but still uses the former one.
    case accepted
    /// All members accept the secret, so new sessions get their passwords from it.
    case used
    /// All members use the secret, so the ports for servers refuse every other one.
    case required
    /// All clients have had time to get their new passwords, so the former ones are refused too.
    case complete

    var number: Int { Self.allCases.firstIndex(of: self) ?? 0 }

    package static func < (one: Self, other: Self) -> Bool { one.number < other.number }
}

/// What a server tells another one about its secret.
package struct SecretReport: Equatable, Sendable {
    let wanted: Int64
    let phase: SecretPhase

    /// Stands for a server that cannot log in, such as one of Apache ZooKeeper.
    static let withoutSecret = SecretReport(wanted: ServerSecret.off.id, phase: .used)
}

/// The secrets that a server uses and accepts; it stores them before it acts on them.
package struct SecretState: Equatable, Sendable {
    /// The most secrets that a login can offer.
    static let acceptedCountMax = 4

    /// The secret in the server's file.
    package private(set) var wanted = ServerSecret.off
    package private(set) var phase = SecretPhase.complete
    /// The secret from which new passwords of sessions are derived.
    private(set) var used = ServerSecret.off
    /// The secrets with which other servers may connect, beginning with `wanted`.
    private(set) var accepted = [ServerSecret.off]
    /// The secrets that only the passwords of sessions may still come from.
    private var retired: [ServerSecret] = []

    /// Creates the state of a server that has never had a secret.
    package init() {}

    var report: SecretReport { SecretReport(wanted: wanted.id, phase: phase) }

    /// Whether any login can succeed.
    package var hasSecret: Bool { accepted != [.off] }

    /// Whether a connection with this secret may stay; the id of `off` stands for one without a login.
    package func accepts(_ id: Int64) -> Bool { accepted.contains { $0.id == id } }

    func accepts(password: [UInt8]?, of session: SessionID) -> Bool {
        session != .none
            && (accepted + retired).contains {
                password?.matches(secret: $0.password(of: session)) == true
            }
    }

    mutating func want(_ new: ServerSecret) {
        guard new != wanted else { return }
        var kept = [new]
        for each in [used] + accepted where !kept.contains(each) { kept.append(each) }
        (wanted, phase, accepted) = (new, .accepted, Array(kept.prefix(Self.acceptedCountMax)))
    }

    mutating func advance(to next: SecretPhase) {
        guard next > phase else { return }
        (phase, used) = (next, wanted)
        if next >= .required { (accepted, retired) = ([wanted], accepted.dropFirst() + retired) }
        if next == .complete { retired = [] }
    }
}

// The format in the data directory: a name and its values on each line.
extension SecretState {
    private static let header = "version 1"

    package var text: String {
        let lists = [("used", [used]), ("accepted", accepted), ("retired", retired)]
        let lines = lists.map { ([$0] + $1.map(\.text)).joined(separator: " ") }
        return ([Self.header, "phase \(phase.rawValue)"] + lines).map { $0 + "\n" }.joined()
    }

    /// Reads a stored state; nil if the text is damaged or comes from a later release.
    package init?(text: String) {
        let lines = text.split(separator: "\n").map {
            $0.split(separator: " ").dropFirst().map(String.init)
        }
        guard lines.count == 5, let phase = SecretPhase(rawValue: lines[1].joined()) else {
            return nil
        }
        let lists = lines[2...].map { $0.map(ServerSecret.init(stored:)) }
        guard let used = lists[0].first, let wanted = lists[1].first,
            lists[1].count <= Self.acceptedCountMax,
            lists.joined().allSatisfy({ $0 == .off || $0.text.count == 64 })
        else { return nil }
        (self.wanted, self.phase, self.used) = (wanted, phase, used)
        (accepted, retired) = (lists[1], lists[2])
        guard self.text == text else { return nil }
    }
}
