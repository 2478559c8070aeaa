import AviaryRecords
import Crypto

// Java's own format of key stores (JKS), which most guides for TLS in ZooKeeper still use. No
// library reads it, but it is simple: a list of entries, private keys masked with a stream of SHA-1
// hashes, and a hash of everything.

/// The keys and certificates of a JKS file.
struct JavaKeyStore {
    /// The private keys in PKCS #8, each with its certificate chain.
    private(set) var entries: [(key: [UInt8], chain: [[UInt8]])] = []
    /// The trusted certificates, including the certificate of each key.
    private(set) var trusted: [[UInt8]] = []

    /// The problem with a file.
    struct Problem: Error, CustomStringConvertible {
        let description: String
    }

    /// Whether the bytes are a JKS file.
    static func isOne(_ bytes: [UInt8]) -> Bool { bytes.starts(with: [0xfe, 0xed, 0xfe, 0xed]) }

    init(_ bytes: [UInt8], password: String) throws(Problem) {
        let secret = password.utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xff)] }
        guard bytes.count > 32, JavaKeyStore.isOne(bytes) else {
            throw Problem(description: "is not a Java key store")
        }
        let seal = bytes.suffix(20)
        let sum = Insecure.SHA1.hash(
            data: secret + Array("Mighty Aphrodite".utf8) + bytes.dropLast(20))
        guard seal.elementsEqual(Array(sum)) else {
            throw Problem(description: "is damaged, or the password is wrong")
        }
        var reader = Reader(rest: bytes[4..<(bytes.count - 20)])
        let version = try reader.number()
        guard version == 1 || version == 2 else {
            throw Problem(description: "is a Java key store of unknown version \(version)")
        }
        for _ in 0..<(try reader.number()) {
            let kind = try reader.number()
            _ = try reader.text()
            _ = try reader.take(8)
            switch kind {
            case 1:
                let hidden = try reader.take(try reader.number())
                var certificates: [[UInt8]] = []
                for _ in 0..<(try reader.number()) {
                    certificates.append(try reader.certificate(version))
                }
                if let own = certificates.first { trusted.append(own) }
                do throws(Problem) {
                    entries.append((try JavaKeyStore.reveal(Array(hidden), secret), certificates))
                } catch {
                    // Further keys may have passwords of their own.
                    if entries.isEmpty { throw error }
                }
            case 2: trusted.append(try reader.certificate(version))
            default: throw Problem(description: "holds an entry of unknown kind \(kind)")
            }
        }
    }

    /// Decrypts a private key to PKCS #8.
    ///
    /// The EncryptedPrivateKeyInfo uses Sun's own algorithm: 20 bytes of salt, the key XORed with
    /// hashes of the password and the salt, and a checksum.
    private static func reveal(_ hidden: [UInt8], _ secret: [UInt8]) throws(Problem) -> [UInt8] {
        var outer = DERReader(hidden[...])
        guard var info = outer.take(0x30)?.reader, info.take(0x30) != nil,
            let data = info.take(0x04)?.content, data.count > 40
        else { throw Problem(description: "holds a key in an unknown format") }
        let bytes = Array(data)
        var mask = Array(bytes.prefix(20))
        var key: [UInt8] = []
        let mixed = bytes[20..<(bytes.count - 20)]
        for start in stride(from: mixed.startIndex, to: mixed.endIndex, by: 20) {
            mask = Array(Insecure.SHA1.hash(data: secret + mask))
            for (byte, other) in zip(mixed[start..<min(start + 20, mixed.endIndex)], mask) {
                key.append(byte ^ other)
            }
        }
        guard Array(Insecure.SHA1.hash(data: secret + key)) == Array(bytes.suffix(20)) else {
            throw Problem(description: "holds a key with another password than the file")
        }
        return key
    }

    private struct Reader {
        var rest: ArraySlice<UInt8>

        mutating func take(_ count: Int) throws(Problem) -> ArraySlice<UInt8> {
            guard count >= 0, rest.count >= count else {
                throw Problem(description: "ends in the middle of an entry")
            }
            defer { rest = rest.dropFirst(count) }
            return rest.prefix(count)
        }

        mutating func number() throws(Problem) -> Int {
            let value = try take(4).reduce(0) { $0 << 8 | Int($1) }
            // Every counted element takes at least one byte.
            guard value <= rest.count else { throw Problem(description: "has an invalid count") }
            return value
        }

        mutating func text() throws(Problem) -> String {
            let count = try take(2).reduce(0) { $0 << 8 | Int($1) }
            return String(decoding: try take(count), as: UTF8.self)
        }

        mutating func certificate(_ version: Int) throws(Problem) -> [UInt8] {
            if version == 2 { _ = try text() }
            return Array(try take(try number()))
        }
    }
}
