// Changed settings as text: why a server restarts, and how a spec differs from the running servers.

package import Formats

/// A setting with its old and its new value.
package struct SettingChange: Equatable, Sendable {
    /// A key of zoo.cfg, or `binary`, `roll`, `role`, `client port` and the like.
    package var key: String
    /// The old value; nil if the key was not set.
    package var old: String?
    /// The new value; nil if the key is no longer set.
    package var new: String?
    package init(_ key: String, _ old: String?, _ new: String?) {
        self.key = key
        self.old = old
        self.new = new
    }

    /// A new content of the JAAS file.
    package static let logins = SettingChange("JAAS users", nil, nil)

    /// Whether the values are secret and must not be shown.
    private var isSecret: Bool {
        let name = key.lowercased()
        return ["password", "digest", "secret"].contains { name.contains($0) }
    }

    /// The change as text, such as "maxClientCnxns 80 → 90".
    package var text: String {
        if key == "roll" || self == .logins { return key }
        if isSecret { return "another \(key)" }
        if ["binary", "image"].contains(key), old == nil || new == nil {
            return "\(key) \(new ?? "of the launcher")"
        }
        return "\(key) \(old ?? "unset") → \(new ?? "unset")"
    }

    /// The change as JSON, without secret values.
    package var json: JSONValue {
        .fields([
            "key": .string(key), "old": isSecret ? .null : JSONValue(old),
            "new": isSecret ? .null : JSONValue(new),
        ])
    }
}

extension [SettingChange] {
    /// All changes as text, such as "maxClientCnxns 80 → 90, snapCount unset → 5000".
    package var text: String { map(\.text).joined(separator: ", ") }
}
