import AviaryJute
import AviaryRecords

/// The text in a quota znode: the limits, or the current usage.
///
/// The text begins with `count=N,bytes=N`, which servers before 3.5 can read. A `=` after the bytes
/// hides the newer values from them.
struct QuotaText: Equatable {
    /// A limit of a quota; the raw value is its option letter.
    enum Limit: String, CaseIterable {
        case count = "n"
        case bytes = "b"
        case hardCount = "N"
        case hardBytes = "B"

        var key: String {
            switch self {
            case .count: "count"
            case .bytes: "bytes"
            case .hardCount: "countHardLimit"
            case .hardBytes: "byteHardLimit"
            }
        }
    }

    /// Returns the limit that a command names; nil if it names none.
    ///
    /// Throws if it names two.
    static func limit(in arguments: Arguments) throws(CommandFailure) -> Limit? {
        let given = arguments.given.compactMap { Limit(rawValue: $0) }
        if let first = given.first, let other = given.first(where: { $0 != first }) {
            throw CommandFailure(
                "The option '\(other.rawValue)' was specified but an option from this group has "
                    + "already been selected: '\(first.rawValue)'")
        }
        return given.first
    }

    private var values: [String: Int64] = [:]

    /// The value of a limit.
    ///
    /// It is -1, which means no limit, if the text does not contain it.
    subscript(_ limit: Limit) -> Int64 {
        get { values[limit.key] ?? -1 }
        set { values[limit.key] = newValue }
    }

    /// A quota without any limit.
    static var unlimited: QuotaText {
        var text = QuotaText()
        for limit in Limit.allCases { text[limit] = -1 }
        return text
    }

    /// The usage of an empty subtree.
    static var unused: QuotaText {
        var text = QuotaText()
        text[.count] = 0
        text[.bytes] = 0
        return text
    }

    init() {}

    /// Parses the data of a quota znode, and ignores everything that is not a number with a key.
    init(_ data: [UInt8]?) {
        let text = String(decoding: data ?? [], as: UTF8.self)
        for word in text.split(whereSeparator: { $0 == "," || $0 == ";" }) {
            let parts = word.split(separator: "=", omittingEmptySubsequences: false)
            guard parts.count > 1, let value = Int64(parts[1]) else { continue }
            values[String(parts[0])] = value
        }
    }

    var text: String {
        let further = values.filter { $0.key != Limit.count.key && $0.key != Limit.bytes.key }
        let start = "count=\(self[.count]),bytes=\(self[.bytes])"
        guard !further.isEmpty else { return start }
        return start + "="
            + further.sorted { $0.key < $1.key }.map { ";\($0.key)=\($0.value)" }.joined()
    }

    var data: [UInt8] { Array(text.utf8) }
}

/// The znodes that contain quotas.
enum QuotaPlace {
    static let top: Path = "/zookeeper/quota"
    static let limitsName: ByteString = "zookeeper_limits"
    static let usageName: ByteString = "zookeeper_stats"

    /// Returns the znode whose children are the limits and the usage of `path`.
    static func folder(of path: Path) -> Path { path == .root ? top : Path(top.bytes + path.bytes) }
}
