import AviaryJute
package import AviaryRecords
package import Formats

/// An application that owns a subtree.
package struct Application: Equatable, Sendable {
    /// The hard limits of a subtree; nil for no limit.
    package struct Quota: Equatable, Sendable {
        package let znodes: Int?, bytes: Int?

        /// Returns nil if there is no limit at all.
        package init?(znodes: Int?, bytes: Int?) {
            guard znodes != nil || bytes != nil else { return nil }
            (self.znodes, self.bytes) = (znodes, bytes)
        }
    }

    package let name: String
    package let path: Path
    /// The subjects of its certificates, and its SASL names; all have the same rights.
    package let identities: [Identity]
    package let quota: Quota?
    /// What the open ACL becomes.
    private let whole: [ACL]

    /// Without subjects and logins, the application has the certificate `CN=NAME`.
    package init(
        _ name: String, path: Path, subjects: [String] = [], logins: [String] = [],
        quota: Quota? = nil
    ) {
        (self.name, self.path, self.quota) = (name, path, quota)
        identities =
            Set(subjects.isEmpty && logins.isEmpty ? ["CN=\(name)"] : subjects).sorted().map {
                Identity(scheme: "x509", id: ByteString($0))
            }
            + Set(logins).sorted().map { Identity(scheme: "sasl", id: ByteString($0)) }
        whole = identities.map { ACL(permissions: .all, identity: $0) }
    }

    package var subjects: [String] {
        identities.filter { $0.scheme == "x509" }.map(\.id.description)
    }
    package var logins: [String] { identities.filter { $0.scheme == "sasl" }.map(\.id.description) }

    /// Whether a client with these credentials is this application.
    package func isProved(by credentials: [Identity]) -> Bool {
        identities.contains(where: credentials.contains)
    }

    /// Returns the ACL to store in the subtree: what it grants to anybody, only this application gets.
    ///
    /// Entries with a password stay, because applications use them among their own clients.
    package func confined(_ acl: [ACL]) -> [ACL] {
        var granted: Permissions = acl.isEmpty ? .all : []
        var kept: [ACL] = []
        for entry in acl {
            if entry.identity.scheme == Self.digest {
                kept.append(entry)
            } else {
                granted.formUnion(entry.permissions)
            }
        }
        if kept.isEmpty, granted == .all { return whole }
        return kept.count == acl.count
            ? acl : kept + identities.map { ACL(permissions: granted, identity: $0) }
    }

    private static let digest: ByteString = "digest"

    /// The value in a spec.
    package var json: JSONValue {
        func list(_ texts: [String]) -> JSONValue? {
            texts.isEmpty ? nil : .list(texts.map(JSONValue.string))
        }
        let limits = quota.map {
            JSONValue.object([]).setting("znodes", $0.znodes.map(JSONValue.integer)).setting(
                "bytes", $0.bytes.map(JSONValue.integer))
        }
        return JSONValue.fields(["path": .string(path.description)])
            .setting(
                "certificate", list(logins.isEmpty && subjects == ["CN=\(name)"] ? [] : subjects)
            )
            .setting("login", list(logins)).setting("quota", limits)
    }
}

/// The key `applications` of a spec.
package enum Applications: Equatable, Sendable {
    /// Every client is served, by the ACLs alone.
    case off
    /// Only these applications and the administrator are served.
    case only([Application])

    package var all: [Application] { if case .only(let all) = self { all } else { [] } }

    package subscript(name: String) -> Application? { all.first { $0.name == name } }

    package var json: JSONValue {
        self == .off ? .string("off") : .object(all.map { JSONValue.Field($0.name, $0.json) })
    }

    /// Reads the value of `json`.
    package init(_ json: JSONValue?) {
        guard case .object(let fields)? = json else {
            self = .off
            return
        }
        self = .only(
            fields.compactMap { field in
                let value = field.value, path = Path(value["path"]?.string ?? "")
                guard path.isValid, path != .root else { return nil }
                return Application(
                    field.name, path: path, subjects: value.texts("certificate"),
                    logins: value.texts("login"),
                    quota: .init(
                        znodes: value["quota"]?["znodes"]?.integer,
                        bytes: value["quota"]?["bytes"]?.integer))
            })
    }
}

extension JSONValue {
    func texts(_ name: String) -> [String] { self[name]?.elements.compactMap(\.string) ?? [] }
}
