import Formats
import NIOCore
import SwiftASN1
import X509

/// The hosts that a certificate is for.
struct CertificateNames: Sendable {
    /// The most hosts in a message.
    private static let shownMax = 5

    /// The names as they are written.
    ///
    /// A name can begin with an asterisk.
    private(set) var hosts: [String] = []
    /// The addresses, as bytes.
    private(set) var addresses: [[UInt8]] = []

    init(_ certificate: Certificate) {
        // If the names cannot be read, the name in the subject does not count either.
        guard let names = try? certificate.extensions.subjectAlternativeNames ?? .init() else {
            return
        }
        for name in names {
            switch name {
            case .dnsName(let host): hosts.append(host)
            case .ipAddress(let address): addresses.append(Array(address.bytes))
            default: break
            }
        }
        guard hosts.isEmpty, addresses.isEmpty else { return }
        // The older way: the name in the subject counts only if there are no other names.
        let common = certificate.subject.reversed().lazy.flatMap { Array($0).reversed() }
            .first { $0.type == .RDNAttributeType.commonName }
        if let name = common.flatMap({ String($0.value) }) { hosts.append(name) }
    }

    /// Whether the certificate is for a host, which can also be an address.
    func include(_ host: String) -> Bool {
        if let address = try? SocketAddress(ipAddress: host, port: 0) {
            return addresses.contains(address.rawBytes) || hosts.contains(host)
        }
        return hosts.contains { CertificateNames.matches($0, host) }
    }

    /// The first hosts, for a message.
    var text: String {
        let texts = hosts + addresses.compactMap { CertificateNames.text(of: $0) }
        let shown = texts.prefix(CertificateNames.shownMax).map(PlainText.short)
            .joined(separator: ", ")
        if texts.isEmpty { return "no host" }
        return texts.count > CertificateNames.shownMax ? shown + ", …" : shown
    }

    private static func text(of address: [UInt8]) -> String? {
        (try? SocketAddress(packedIPAddress: ByteBuffer(bytes: address), port: 0))?.ipAddress
    }

    /// Whether a name matches a pattern.
    ///
    /// An asterisk stands for at least one character in the first label.
    static func matches(_ pattern: String, _ host: String) -> Bool {
        let pattern = labels(pattern)
        let host = labels(host)
        guard let first = pattern.first, let own = host.first, !own.isEmpty,
            pattern.count == host.count, pattern.dropFirst() == host.dropFirst()
        else { return false }
        guard let star = first.firstIndex(of: "*") else { return first == own }
        let (start, end) = (first[..<star], first[first.index(after: star)...])
        return pattern.count > 1 && !end.contains("*")
            && own.utf8.count > start.utf8.count + end.utf8.count
            && own.hasPrefix(start) && own.hasSuffix(end)
    }

    private static func labels(_ name: String) -> [String] {
        var name = name.lowercased()
        if name.hasSuffix(".") { name.removeLast() }
        return name.split(separator: ".", omittingEmptySubsequences: false).map { String($0) }
    }
}
