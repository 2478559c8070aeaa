import AviaryRecords

// The digest of the tree at every 128th zxid. Servers with the same digest have the same tree.

/// The digest after one transaction.
struct DigestLogEntry {
    /// The zxids between two entries.
    static let interval: Int64 = 128
    static let countMax = 1024

    let zxid: Zxid
    let digest: UInt64

    var value: AdminValue {
        .object([
            AdminValue.Field("zxid", .integer(zxid.rawValue)),
            AdminValue.Field("digest", .integer(Int64(bitPattern: digest))),
            AdminValue.Field("digest_version", .number(TransactionDigest.version)),
        ])
    }
}
