import AviaryRecords

/// The password of a session in an ensemble without a secret: 16 bytes that follow from the session id.
///
/// It is only a checksum, which every ZooKeeper server can compute. The generator is the linear congruence of `java.util.Random`, as in Apache ZooKeeper.
enum SessionPassword {
    /// The bytes of a password.
    static let size = 16

    private static let salt: UInt64 = 0xB341_5C00
    private static let multiplier: UInt64 = 0x5_DEEC_E66D
    private static let mask: UInt64 = (1 << 48) - 1

    /// Returns the password of `session`.
    static func make(for session: SessionID) -> [UInt8] {
        let seed = UInt64(bitPattern: session.rawValue) ^ salt
        var state = (seed ^ multiplier) & mask
        var password: [UInt8] = []
        password.reserveCapacity(size)
        for _ in 0..<(size / 4) {
            state = (state &* multiplier &+ 0xB) & mask
            let value = UInt32(truncatingIfNeeded: state >> 16)
            for shift in [0, 8, 16, 24] as [UInt32] {
                password.append(UInt8(truncatingIfNeeded: value >> shift))
            }
        }
        return password
    }
}
