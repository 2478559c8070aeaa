/// A principal as ZooKeeper knows it: `name@REALM` or `name/host@REALM`.
package struct KerberosPrincipal: Equatable, Sendable {
    /// The user or the service.
    package var name: String
    /// The second part; nil if there is only one.
    package var host: String?
    /// The realm.
    package var realm: String

    /// Parses a principal; nil if it has more parts, an empty one, an escape sequence or no realm.
    package init?(_ text: String, defaultRealm: String? = nil) {
        func parts(_ text: String, at sign: Unicode.Scalar) -> [String] {
            text.unicodeScalars.split(separator: sign, omittingEmptySubsequences: false)
                .map { String($0) }
        }
        let halves = parts(text, at: "@")
        let names = parts(halves[0], at: "/")
        guard let realm = halves.count == 1 ? defaultRealm : halves[1], halves.count <= 2,
            names.count <= 2, !names.contains(""), !realm.isEmpty,
            !realm.unicodeScalars.contains("/"), !text.unicodeScalars.contains("\\")
        else { return nil }
        self.name = names[0]
        self.host = names.count == 2 ? names[1] : nil
        self.realm = realm
    }
}
