import AviaryRecords
import Formats

// The digest of the tree at every 128th zxid. Servers with the same digest have the same tree.

/// The digest after one transaction.
struct DigestLogEntry: Equatable {
    /// The zxids between two entries.
    static let interval: Int64 = 128
    static let countMax = 1024

    let zxid: Zxid
    let digest: UInt64

    var value: JSONValue {
        .fields([
            "zxid": .number(zxid.rawValue), "digest": .number(Int64(bitPattern: digest)),
            "digest_version": .number(TransactionDigest.version),
        ])
    }
}
