import SwiftASN1
import X509

/// Checks the certificate policies of a chain whose CA requires one (RFC 5280, section 6.1).
///
/// A server asks for no particular policy. So the last level of the RFC's tree is enough.
struct RequiredPolicies {
    /// An OID as bytes, because its numbers can have any size.
    private typealias Policy = ArraySlice<UInt8>

    private static let anyPolicy: Policy = [0x55, 0x1d, 0x20, 0]

    /// The policies that the next certificate can continue.
    private var valid: Set<Policy> = [anyPolicy]
    /// How many more certificates may come without a policy, with mappings, and with `anyPolicy`.
    private var left = (withoutPolicy: Int.max, mapping: Int.max, anyPolicy: Int.max)

    /// Returns why a chain is refused, which goes from the leaf to the trust store.
    static func refusal(of chain: [ChainCertificate]) throws -> String? {
        guard let demanding = chain.last(where: { $0[.policyConstraints] != nil }),
            let leaf = chain.first, let trusted = chain.last
        else { return nil }
        var state = RequiredPolicies()
        // Java ignores the extensions in the trust store, but a critical one must not be ignored.
        if trusted[.policyConstraints]?.critical == true
            || trusted[.inhibitAnyPolicy]?.critical == true
        {
            try state.takeLimits(of: trusted)
        }
        for issuer in chain.dropFirst().dropLast().reversed() {
            try state.takePolicies(of: issuer, isExempt: issuer.isSelfIssued)
            try state.takeMappings(of: issuer)
            if !issuer.isSelfIssued { state.countDown() }
            try state.takeLimits(of: issuer)
        }
        try state.takePolicies(of: leaf, isExempt: false)
        state.countDown()
        try state.takeLimits(of: leaf)
        guard state.valid.isEmpty, state.left.withoutPolicy <= 0 else { return nil }
        return "the policyConstraints of \(demanding.name) require a certificate policy that the "
            + "whole chain has"
    }

    private mutating func countDown() {
        left.withoutPolicy -= 1
        left.mapping -= 1
        left.anyPolicy -= 1
    }

    private mutating func takePolicies(of each: ChainCertificate, isExempt: Bool) throws {
        let nodes = try each.value(of: .policies)?.children() ?? []
        var own = Set(try nodes.map { try $0.child(0).bytes() })
        let keepsAll = own.remove(Self.anyPolicy) != nil && (left.anyPolicy > 0 || isExempt)
        if !valid.contains(Self.anyPolicy) { own.formIntersection(valid) }
        valid = keepsAll ? valid.union(own) : own
    }

    private mutating func takeMappings(of issuer: ChainCertificate) throws {
        let nodes = try issuer.value(of: .policyMappings)?.children() ?? []
        let pairs = try nodes.map { try (from: $0.child(0).bytes(), to: $0.child(1).bytes()) }
        guard !pairs.contains(where: { $0.from == Self.anyPolicy || $0.to == Self.anyPolicy })
        else {
            throw ASN1Error.invalidASN1Object(reason: "policyMappings contains anyPolicy")
        }
        let mapped = pairs.filter { valid.contains($0.from) }.map(\.to)
        valid.subtract(pairs.map(\.from))
        if left.mapping > 0 { valid.formUnion(mapped) }
    }

    private mutating func takeLimits(of each: ChainCertificate) throws {
        func number(_ node: ASN1Node) throws -> Int {
            max(0, try Int(derEncoded: node, withIdentifier: node.identifier))
        }
        for node in try each.value(of: .policyConstraints)?.children() ?? [] {
            if node.identifier.tagNumber == 0 {
                left.withoutPolicy = min(left.withoutPolicy, try number(node))
            } else {
                left.mapping = min(left.mapping, try number(node))
            }
        }
        if let node = try each.value(of: .inhibitAnyPolicy) {
            left.anyPolicy = min(left.anyPolicy, try number(node))
        }
    }
}
