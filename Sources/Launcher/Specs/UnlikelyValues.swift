// Values that servers accept, but that mostly come from a wrong unit or a misunderstanding.

import Configuration
package import Messages

extension EnsembleSpec {
    /// Throws if a setting leaves no ordinary client a session that it can use.
    ///
    /// `isTried`: the caller tries a new client at the first server, and goes back if that fails.
    package func requireUsableSessions(isTried: Bool = false) throws(LauncherError) {
        for server in servers {
            func entry(_ key: String) -> ConfigEntry? {
                (config + server.config).last { [key, "zookeeper." + key].contains($0.key) }
            }
            // Without its own key, the longest session lasts 20 ticks.
            let longest = entry("maxSessionTimeout").flatMap { $0.value == "-1" ? nil : $0 }
            let size = entry("jute.maxbuffer").flatMap {
                isTried || Int($0.value) ?? 0 > 128 ? nil : $0
            }
            for each in [longest ?? entry("tickTime"), size].compactMap(\.self) {
                guard let unit = each.mistakenUnit else { continue }
                throw LauncherError(
                    .wrong,
                    "with \(each.key): \(each.value), no client could use its session. Nothing was changed. The key counts \(unit)"
                )
            }
        }
    }
}

extension ConfigEntry {
    /// The unlikely values of each key, and its unit.
    private static let unlikely: [String: (values: ClosedRange<Int>, unit: String)] = [
        "jute.maxbuffer": (1...4096, "bytes; for 4 MiB write 4194304"),
        "tickTime": (1...10, "milliseconds; for 2 seconds write 2000"),
        "minSessionTimeout": (1...60, "milliseconds; for 4 seconds write 4000"),
        "maxSessionTimeout": (1...600, "milliseconds; for 40 seconds write 40000"),
        "aviary.leaderTimeoutMs": (1...10, "milliseconds; for 2 seconds write 2000"),
        "syncLimit": (1000...Int.max, "ticks, each of tickTime milliseconds; 5 is usual"),
        "autopurge.purgeInterval": (3600...Int.max, "hours; for a day write 24"),
        "preAllocSize": ((16 << 20)...Int.max, "KiB; for 64 MiB write 65536"),
    ]

    /// A warning if the value can hardly be meant.
    func doubt(typed text: String) -> String? {
        if value.utf8.count < text.utf8.count, FlagKey(key) == nil {
            return
                "\(key): a server drops the spaces at the ends of this value, as Apache ZooKeeper does"
        }
        if looksEscaped {
            return
                "\(key): a backslash needs no escape in a spec, and each one reaches the server. "
                + "Only servers that a release up to 0.3 has started with this text keep their value"
        }
        return mistakenUnit.map { "\(key): \(value) can hardly be meant. It counts \($0)" }
    }

    /// The unit of the key, if the value seems to have another one.
    fileprivate var mistakenUnit: String? {
        let name = key.hasPrefix("zookeeper.") ? String(key.dropFirst("zookeeper.".count)) : key
        guard let (values, unit) = Self.unlikely[name], let number = Int(value),
            values.contains(number)
        else { return nil }
        return unit
    }
}
