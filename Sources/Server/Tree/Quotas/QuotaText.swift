import AviaryJute

/// The text in the znodes of a quota, for limits and usage: `count=3,bytes=20`, and other keys
/// after an extra `=` that Apache ZooKeeper writes there.
package struct QuotaText: Equatable, Sendable {
    /// The largest text, in bytes.
    ///
    /// Four numbers need about 100 bytes. Every write below a quota reads the text, so clients must
    /// not make it long.
    package static let sizeMax = 4096

    /// The number of znodes; -1 if the text has none, or for no limit.
    package var count: Int64 = -1
    /// The size of the data in bytes; -1 if the text has none, or for no limit.
    package var bytes: Int64 = -1
    private var hardCount: Int64?, hardBytes: Int64?
    private var unknown: [ByteString: Int64] = [:]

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
        var start = 0
        while start < data.count {
            let end =
                data[start...].firstIndex { $0 == UInt8(ascii: ",") || $0 == UInt8(ascii: ";") }
                ?? data.count
            defer { start = end + 1 }
            // A separator at the beginning follows a key without a number.
            if start == end {
                continue
            } else if data[0] == UInt8(ascii: ",") || data[0] == UInt8(ascii: ";") {
                return nil
            }
            let equals = UInt8(ascii: "=")
            guard let cut = data[start..<end].firstIndex(of: equals),
                data[cut..<end].contains(where: { $0 != equals }),
                let number = QuotaText.number(data[(cut + 1)..<end].prefix { $0 != equals })
            else { return nil }
            switch data[start..<cut] {
            case QuotaText.countKey.bytes[...]: count = number
            case QuotaText.bytesKey.bytes[...]: bytes = number
            case QuotaText.countHardLimitKey.bytes[...]: hardCount = number
            case QuotaText.bytesHardLimitKey.bytes[...]: hardBytes = number
            case let key: unknown[ByteString(Array(key))] = number
            }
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

    /// The hard limit for the number of znodes; -1 for no limit.
    package var countHardLimit: Int64 { hardCount ?? -1 }

    /// The hard limit for the size of the data in bytes; -1 for no limit.
    package var bytesHardLimit: Int64 { hardBytes ?? -1 }

    /// The text as it is written into a znode.
    package var encoded: [UInt8] {
        var text: [UInt8] = []
        text.reserveCapacity(56)
        text += "count=".utf8
        text += String(count).utf8
        text += ",bytes=".utf8
        text += String(bytes).utf8
        guard hardCount != nil || hardBytes != nil || !unknown.isEmpty else { return text }
        var others = unknown
        others[QuotaText.countHardLimitKey] = hardCount
        others[QuotaText.bytesHardLimitKey] = hardBytes
        text.append(UInt8(ascii: "="))
        for (key, value) in others.sorted(by: { $0.key < $1.key }) {
            text += [UInt8(ascii: ";")] + key.bytes + Array("=\(value)".utf8)
        }
        return text
    }
}
