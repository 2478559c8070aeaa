import AviaryRecords

/// The contents of a PKCS #12 file that are visible without its password.
///
/// The TLS library ends the process if the file has no key, no certificate, or none for that key.
/// So this is checked first. `PKCS12Check` checks the encrypted parts.
struct PKCS12Contents {
    /// The problem with a file.
    struct Problem: Error, CustomStringConvertible {
        let description: String
    }

    /// A private key in PKCS #8.
    enum Key {
        case plain([UInt8])
        case encrypted([UInt8])
    }

    /// The private keys, mostly one.
    private(set) var keys: [Key] = []
    /// The X.509 certificates that are not encrypted.
    private(set) var certificates: [[UInt8]] = []
    /// The parts that are encrypted as a whole, mostly certificates.
    private(set) var encryptedSafes: [[UInt8]] = []
    /// The bytes that the MAC protects.
    private let marked: [UInt8]
    private let mark: PKCS12MAC?

    // Object identifiers in the encoding of the file: the two content types of PKCS #7, and the
    // bags of PKCS #12.
    static let data: [UInt8] = [0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 7, 1]
    private static let encrypted: [UInt8] = [0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 7, 6]
    private static let bags: [UInt8] = [0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 12, 10, 1]
    static let keyBag = bags + [1]
    private static let encryptedKeyBag = bags + [2]
    static let certificateBag = bags + [3]

    init(_ bytes: [UInt8]) throws(Problem) {
        var file = DERReader(bytes[...])
        guard var outer = file.take(0x30)?.reader, outer.take(0x02) != nil,
            let content = outer.take(0x30), let marked = PKCS12Contents.data(in: content),
            case var safes = marked.reader, var list = safes.take(0x30)?.reader
        else { throw Problem(description: "is not a PKCS #12 file, or has an unsupported form") }
        self.marked = Array(marked.content)
        self.mark = outer.take(0x30).flatMap { PKCS12MAC($0) }
        while let safe = list.take(0x30) {
            if PKCS12Contents.kind(of: safe) == PKCS12Contents.encrypted {
                encryptedSafes.append(Array(safe.whole))
            } else if var inner = PKCS12Contents.data(in: safe)?.reader {
                lookAtBags(&inner)
            }
        }
    }

    /// Throws if the file is damaged or the password is wrong.
    func checkMark(_ password: String) throws(Problem) {
        guard mark?.isRight(for: marked, password: password) == false else { return }
        throw Problem(description: "is damaged, or the password is wrong")
    }

    /// Throws if the file lacks a part that a server's own key needs.
    func check() throws(Problem) {
        guard !keys.isEmpty else {
            throw Problem(
                description: "holds no private key; 'openssl pkcs12 -export -inkey KEY -in CERT' "
                    + "makes a file that does")
        }
        guard !certificates.isEmpty || !encryptedSafes.isEmpty else {
            throw Problem(
                description: "holds a private key and no certificate; 'openssl pkcs12 -export "
                    + "-inkey KEY -in CERT' makes a file with both")
        }
    }

    private mutating func lookAtBags(_ safe: inout DERReader) {
        guard var list = safe.take(0x30)?.reader else { return }
        while let bag = list.take(0x30) {
            var parts = bag.reader
            guard let kind = parts.take(0x06).map({ Array($0.content) }),
                let value = parts.take(0xa0)
            else { continue }
            switch kind {
            case PKCS12Contents.keyBag: keys.append(.plain(Array(value.content)))
            case PKCS12Contents.encryptedKeyBag: keys.append(.encrypted(Array(value.content)))
            case PKCS12Contents.certificateBag:
                var typed = value.reader
                guard var certificate = typed.take(0x30)?.reader, certificate.take(0x06) != nil,
                    var wrapped = certificate.take(0xa0)?.reader, let bytes = wrapped.take(0x04)
                else { continue }
                certificates.append(Array(bytes.content))
            default: break
            }
        }
    }

    private static func kind(of element: DERReader.Element) -> [UInt8]? {
        var reader = element.reader
        return reader.take(0x06).map { Array($0.content) }
    }

    /// Returns the content of a ContentInfo with plain data.
    private static func data(in element: DERReader.Element) -> DERReader.Element? {
        var reader = element.reader
        guard reader.take(0x06).map({ Array($0.content) }) == data,
            var tagged = reader.take(0xa0)?.reader
        else { return nil }
        return tagged.take(0x04)
    }
}
