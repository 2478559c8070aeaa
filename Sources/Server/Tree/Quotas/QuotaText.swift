import AviaryJute

/// The text in the znodes of a quota, for limits and usage: `count=3,bytes=20`, and other keys
/// after an extra `=` that Apache ZooKeeper writes there.
package struct QuotaText: Equatable, Sendable {
    /// The largest text, in bytes.
    ///
    /// Four numbers need about 100 bytes. Every write below a quota reads the text, so clients must
    /// not make it long.
    package static let sizeMax = 4096

    private var values: [ByteString: Int64] = [:]

    /// Makes the text of a usage.
    package init(count: Int64, bytes: Int64) {
        self.count = count
        self.bytes = bytes
    }

    /// Reads the data of a znode; nil if it is not a list of keys with numbers.
    ///
    /// Empty data is a list without keys, but null is invalid.
    package init?(_ data: [UInt8]?) {
        guard let data, data.count <= QuotaText.sizeMax else { return nil }
        let pairs = data.split { $0 == UInt8(ascii: ",") || $0 == UInt8(ascii: ";") }
        // A separator at the beginning follows a key without a number.
        if let first = pairs.first, first.startIndex != data.startIndex { return nil }
        for pair in pairs {
            let parts = pair.split(
                separator: UInt8(ascii: "="), omittingEmptySubsequences: false)
            guard parts.count >= 2, parts[1...].contains(where: { !$0.isEmpty }),
                let number = QuotaText.number(parts[1])
            else { return nil }
            values[ByteString(Array(parts[0]))] = number
        }
    }

    /// Reads a decimal number; blank text is -1, which means no limit.
    private static func number(_ text: ArraySlice<UInt8>) -> Int64? {
        if text.allSatisfy({ $0 <= UInt8(ascii: " ") }) { return -1 }
        return Int64(String(decoding: text, as: UTF8.self))
    }

    private static let countKey: ByteString = "count"
    private static let bytesKey: ByteString = "bytes"
    private static let countHardLimitKey: ByteString = "countHardLimit"
    private static let bytesHardLimitKey: ByteString = "byteHardLimit"

    /// The number of znodes; -1 if the text has none, or for no limit.
    package var count: Int64 {
        get { values[QuotaText.countKey] ?? -1 }
        set { values[QuotaText.countKey] = newValue }
    }

    /// The size of the data in bytes; -1 if the text has none, or for no limit.
    package var bytes: Int64 {
        get { values[QuotaText.bytesKey] ?? -1 }
        set { values[QuotaText.bytesKey] = newValue }
    }

    /// The hard limit for the number of znodes; -1 for no limit.
    package var countHardLimit: Int64 { values[QuotaText.countHardLimitKey] ?? -1 }

    /// The hard limit for the size of the data in bytes; -1 for no limit.
    package var bytesHardLimit: Int64 { values[QuotaText.bytesHardLimitKey] ?? -1 }

    /// The text as it is written into a znode.
    package var encoded: [UInt8] {
        var text = Array("count=\(count),bytes=\(bytes)".utf8)
        let others = values.filter {
            $0.key != QuotaText.countKey && $0.key != QuotaText.bytesKey
        }
        if !others.isEmpty { text.append(UInt8(ascii: "=")) }
        for (key, value) in others.sorted(by: { $0.key < $1.key }) {
            text += [UInt8(ascii: ";")] + key.bytes + Array("=\(value)".utf8)
        }
        return text
    }
}
