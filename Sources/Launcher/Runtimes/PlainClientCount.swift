import Formats
import ServerProbes

/// The clients that still connect without TLS, as all running servers report them in `mntr`.
struct PlainClientCount {
    /// Whether every server has told its clients.
    let isKnown: Bool
    /// Whether every session has a connection; just after a restart, some clients are on their way.
    let isComplete: Bool
    let count: Int
    private let names: [String]

    init(_ figures: [ServerFigures]) {
        func sum(_ name: Substring) -> Int {
            figures.compactMap { $0.count(name) }.reduce(0) { Int.sum($0, $1) }
        }
        isKnown = figures.allSatisfy { $0["zk_plain_sessions"] != nil }
        count = sum("zk_plain_sessions")
        let sessions = Int.sum(
            figures.compactMap { $0.count("zk_global_sessions") }.max(), sum("zk_local_sessions"))
        isComplete = isKnown && Int.sum(count, sum("zk_tls_sessions")) >= sessions
        names = figures.filter { $0.count("zk_plain_sessions") != 0 }
            .flatMap { ($0["zk_plain_clients"] ?? "").split(separator: ",").map(String.init) }
    }

    /// What the operator must know before the port closes; nil if no client would notice it.
    var warning: String? {
        guard count > 0 else {
            return isKnown
                ? nil : "Clients may still connect without TLS: a server does not tell them in mntr"
        }
        let list = (names + (count > names.count ? ["…"] : [])).joined(separator: ", ")
        return
            "\(count.counted("client")) still connect\(count == 1 ? "s" : "") without TLS: \(list)"
    }
}
