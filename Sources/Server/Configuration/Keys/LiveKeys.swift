/// The keys of zoo.cfg that a running server can change.
package enum LiveKeys {
    /// Whether a running server can change this key.
    package static func contains(_ key: String) -> Bool {
        let name = key.hasPrefix("zookeeper.") ? String(key.dropFirst(10)) : key
        return ConfigurationKey.all[name]?.traits.contains(.live) ?? name.hasPrefix("superUser.")
    }

    /// Returns a zoo.cfg with the live keys of `wanted` in place of its own.
    package static func text(_ present: String, withThoseOf wanted: String) -> String {
        func lines(_ text: String, areLive: Bool) -> String {
            let scalars = Array(text.unicodeScalars)
            return PropertiesLine.all(in: scalars)
                .filter { (!$0.isComment && contains($0.entry.key)) == areLive }
                .map { String(String.UnicodeScalarView(scalars[$0.place])) + "\n" }.joined()
        }
        return lines(present, areLive: false) + lines(wanted, areLive: true)
    }
}

extension ServerConfiguration {
    /// Takes the values of the live keys from a configuration whose other keys are the same.
    package mutating func adoptLiveKeys(of other: ServerConfiguration) {
        entries =
            entries.filter { !LiveKeys.contains($0.key) }
            + other.entries.filter { LiveKeys.contains($0.key) }
        for key in ConfigurationKey.all.values where key.traits.contains(.live) {
            key.copy(&self, other)
        }
    }
}
