import AviaryJute
package import AviaryRecords
package import Formats

/// An application that owns subtrees, or reads those of others.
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
    package var paths: [Path]
    /// The applications whose open znodes it may read.
    package let reads: [String]
    /// The subjects of its certificates, and its SASL names; all have the same rights.
    package let identities: [Identity]
    package let quota: Quota?

    /// Without subjects and logins, the application has the certificate `CN=NAME`.
    package init(
        _ name: String, paths: [Path], reads: [String] = [], subjects: [String] = [],
        logins: [String] = [],
        quota: Quota? = nil
    ) {
        self.name = name
        self.paths = paths.sorted()
        self.reads = Set(reads).subtracting([name]).sorted()
        self.quota = quota
        identities =
            Set(subjects.isEmpty && logins.isEmpty ? ["CN=\(name)"] : subjects).sorted().map {
                Identity(scheme: "x509", id: ByteString($0))
            }
            + Set(logins).sorted().map { Identity(scheme: "sasl", id: ByteString($0)) }
    }

    package var subjects: [String] {
        identities.filter { $0.scheme == "x509" }.map(\.id.description)
    }
    package var logins: [String] { identities.filter { $0.scheme == "sasl" }.map(\.id.description) }

    /// Whether a client with these credentials is this application.
    package func isProved(by credentials: [Identity]) -> Bool {
        identities.contains(where: credentials.contains)
    }

    /// Whether a znode is in one of its subtrees.
    package func owns(_ path: Path) -> Bool { paths.contains(where: path.isWithin) }

    /// The value in a spec.
    package var json: JSONValue {
        func list(_ texts: [String]) -> JSONValue? {
            texts.isEmpty ? nil : .list(texts.map(JSONValue.string))
        }
        let limits = quota.map {
            JSONValue.object([]).setting("znodes", $0.znodes.map(JSONValue.integer)).setting(
                "bytes", $0.bytes.map(JSONValue.integer))
        }
        let places = paths.map(\.description)
        return JSONValue.object([])
            .setting("path", places.count == 1 ? .string(places[0]) : list(places))
            .setting(
                "certificate", list(logins.isEmpty && subjects == ["CN=\(name)"] ? [] : subjects)
            )
            .setting("login", list(logins)).setting("quota", limits).setting("reads", list(reads))
    }

    /// Reads the value of `json`.
    init?(_ name: String, json: JSONValue) {
        let paths = (json["path"]?.string.map { [$0] } ?? json.texts("path")).map { Path($0) }
        let reads = json.texts("reads")
        guard paths.allSatisfy({ $0.isValid && $0 != .root }), !paths.isEmpty || !reads.isEmpty
        else { return nil }
        self.init(
            name, paths: paths, reads: reads, subjects: json.texts("certificate"),
            logins: json.texts("login"),
            quota: .init(
                znodes: json["quota"]?["znodes"]?.integer, bytes: json["quota"]?["bytes"]?.integer))
    }
}

/// The key `applications` of a spec.
package enum Applications: Equatable, Sendable {
    /// Every client is served, by the ACLs alone.
    case off
    /// Only these applications and the administrator are served.
    case only([Application])

    package var all: [Application] { if case .only(let all) = self { all } else { [] } }

    /// Whether servers of release 0.2 would misread them.
    package var hasListsOrReaders: Bool {
        all.contains { $0.paths.count != 1 || !$0.reads.isEmpty }
    }

    /// The znodes above the subtrees, parents first.
    package var ancestors: [Path] {
        guard self != .off else { return [] }
        let above = all.flatMap(\.paths).flatMap { sequence(first: $0, next: \.parent).dropFirst() }
        return Set([.root] + above).sorted()
    }

    /// One rule for each of `all`.
    var confinements: [Confinement] { all.map { Confinement($0, among: all) } }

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
        self = .only(fields.compactMap { Application($0.name, json: $0.value) })
    }
}

extension JSONValue {
    func texts(_ name: String) -> [String] { self[name]?.elements.compactMap(\.string) ?? [] }
}
