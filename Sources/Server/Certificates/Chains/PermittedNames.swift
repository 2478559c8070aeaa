import Formats
import NIOCore
import SwiftASN1
import X509

/// The name constraints of one CA (RFC 5280, section 4.2.1.10).
struct PermittedNames {
    /// How a name relates to a constraint.
    private enum Relation {
        case inside, outside, otherKind
        /// The name counts as excluded, and not as permitted.
        case unknown

        init(_ isInside: Bool) { self = isInside ? .inside : .outside }
    }

    private let constraints: NameConstraints
    private let issuer: String
    private let isInTrustStore: Bool
    private let checksHost: Bool

    /// Returns nil for a CA without name constraints.
    init?(of issuer: ChainCertificate, isInTrustStore: Bool, checksHost: Bool) throws {
        guard let constraints = try issuer.certificate.extensions.nameConstraints else {
            return nil
        }
        (self.constraints, self.issuer) = (constraints, issuer.name)
        (self.isInTrustStore, self.checksHost) = (isInTrustStore, checksHost)
    }

    /// Returns why the certificates below the CA are refused; the first one is the leaf.
    func refusal(of below: ArraySlice<ChainCertificate>) throws -> String? {
        for (place, each) in below.enumerated() where place == 0 || !each.isSelfIssued {
            var all = try Self.names(of: each.certificate)
            if place == 0 { all += CertificateNames(each.certificate).hosts.compactMap(host) }
            guard let name = all.first(where: { !allows($0) }) else { continue }
            return "the nameConstraints of \(issuer) do not allow " + PlainText.short("\(name)")
        }
        return nil
    }

    private static func names(of certificate: Certificate) throws -> [GeneralName] {
        let subject = certificate.subject
        let own: [GeneralName] = subject.isEmpty ? [] : [.directoryName(subject)]
        if let others = try certificate.extensions.subjectAlternativeNames {
            return own + Array(others)
        }
        let addresses = subject.joined().filter { $0.type == .RDNAttributeType.emailAddress }
        return own + addresses.map { GeneralName.rfc822Name(String($0.value) ?? "") }
    }

    /// Returns the host for which a common name stands; nil if it is only the name of a client.
    ///
    /// Where no host is checked, the rule is Java's.
    private func host(_ name: String) -> GeneralName? {
        guard checksHost || !isInTrustStore else { return nil }
        if let address = try? SocketAddress(ipAddress: name, port: 0) {
            return .ipAddress(ASN1OctetString(contentBytes: address.rawBytes[...]))
        }
        let signs = checksHost ? "-._*" : "-."
        let isHost = name.lowercased().allSatisfy {
            $0.isASCII && ($0.isLetter || $0.isNumber || signs.contains($0))
        }
        return isHost ? .dnsName(name) : nil
    }

    private func allows(_ name: GeneralName) -> Bool {
        let excluded = constraints.excludedSubtrees.map { relation(of: name, to: $0) }
        guard !excluded.contains(.inside), !excluded.contains(.unknown) else { return false }
        let permitted = constraints.permittedSubtrees.map { relation(of: name, to: $0) }
        return permitted.contains(.inside) || permitted.allSatisfy { $0 == .otherKind }
    }

    private func relation(of name: GeneralName, to base: GeneralName) -> Relation {
        switch (name, base) {
        case (.dnsName(let name), .dnsName(let base)):
            if Self.isHost(name, in: base) || Self.isHost(name, in: "." + base) { return .inside }
            // A wildcard can stand for an excluded host.
            return checksHost && CertificateNames.matches(name, base) ? .unknown : .outside
        case (.rfc822Name(let name), .rfc822Name(let base)):
            let parts = name.split(separator: "@", omittingEmptySubsequences: false)
            guard parts.count == 2 else { return .unknown }
            return Relation(
                name.lowercased() == base.lowercased() || Self.isHost(String(parts[1]), in: base))
        case (.uniformResourceIdentifier(let name), .uniformResourceIdentifier(let base)):
            return Self.host(ofURI: name).map { Relation(Self.isHost($0, in: base)) } ?? .unknown
        case (.ipAddress(let name), .ipAddress(let base)):
            // The constraint is a network, and then its mask.
            let (address, range) = (Array(name.bytes), Array(base.bytes))
            guard range.count == 2 * address.count else { return .outside }
            let mask = Array(range.suffix(address.count))
            return Relation(zip(address, mask).map(&) == zip(range, mask).map(&))
        case (.directoryName(let name), .directoryName(let base)):
            return Self.relation(ofSubject: name, to: base)
        case (.otherName(let name), .otherName(let base)):
            return name.typeID == base.typeID ? .unknown : .otherKind
        case (.registeredID(let name), .registeredID(let base)): return Relation(name == base)
        case (.x400Address, .x400Address), (.ediPartyName, .ediPartyName): return .unknown
        default: return .otherKind
        }
    }

    /// Whether a host is `base`, or is below a `base` that begins with a dot.
    private static func isHost(_ host: String, in base: String) -> Bool {
        func plain(_ name: String) -> String {
            name.dropLast(name.hasSuffix(".") ? 1 : 0).lowercased()
        }
        let (host, base) = (plain(host), plain(base))
        return base.isEmpty || (base.hasPrefix(".") ? host.hasSuffix(base) : host == base)
    }

    private static func host(ofURI text: String) -> String? {
        let rest = text.drop { $0 != ":" }
        guard rest.hasPrefix("://") else { return nil }
        let authority = rest.dropFirst(3).prefix { !"/?#".contains($0) }
        guard !authority.contains(where: { "%[\\".contains($0) }) else { return nil }
        let place = authority.split(separator: "@", omittingEmptySubsequences: false).last
        return place.map { String($0.prefix { $0 != ":" }) }
    }

    /// Compares the beginning of a subject, without regard to case and repeated blanks.
    private static func relation(ofSubject name: DistinguishedName, to base: DistinguishedName)
        -> Relation
    {
        func texts(_ part: RelativeDistinguishedName) -> [String]? {
            let all = part.compactMap { each -> String? in
                let words = String(each.value)?.lowercased().split(whereSeparator: \.isWhitespace)
                return words.map { "\(each.type)=" + $0.joined(separator: " ") }
            }
            return all.count == part.count ? all.sorted() : nil
        }
        guard name.count >= base.count else { return .outside }
        for (one, other) in zip(name, base) where one != other {
            guard let own = texts(one), let wanted = texts(other) else { return .unknown }
            if own != wanted { return .outside }
        }
        return .inside
    }
}
