import AviaryRecords

// The keys of the console, a page on the port of the AdminServer.

/// The settings of zoo.cfg for the console.
package struct ConsoleConfiguration: Equatable, Sendable {
    /// From where browsers may open the console.
    package enum Audience: String, CaseIterable, Sendable {
        /// Only from the machine of the server.
        case loopback
        /// From every machine that reaches the port.
        case all
        /// Nowhere: there is no console.
        case off
    }

    /// From where browsers may open it (`aviary.console`).
    package var audience = Audience.loopback
    /// Further names of this server in the address of a browser, in lowercase
    /// (`aviary.console.hosts`).
    package var hosts: [String] = []
    /// Whether the page can change znodes (`aviary.console.changes`).
    package var allowsChanges = false

    package init() {}
}

extension ConfigurationKey {
    /// The console.
    static let ofConsole: [ConfigurationKey] = [
        ConfigurationKey("aviary.console") { parser, entry in
            let value = entry.value.trimmed
            guard let audience = ConsoleConfiguration.Audience(rawValue: value.lowercased()) else {
                let names = ConsoleConfiguration.Audience.allCases.map(\.rawValue)
                    .joined(separator: ", ")
                return parser.error("aviary.console=\(value): it must be one of \(names)", entry)
            }
            parser.configuration.console.audience = audience
        },
        ConfigurationKey("aviary.console.hosts") { parser, entry in
            let names = entry.value.split(separator: ",").map { String($0).trimmed.lowercased() }
                .filter { !$0.isEmpty }
            if let wrong = names.first(where: { !isHostName($0) }) {
                return parser.error(
                    "aviary.console.hosts: \(wrong) is no host name. Write names without a port, "
                        + "such as zk.example.com, with commas between them", entry)
            }
            parser.configuration.console.hosts = names
        },
        .flag("aviary.console.changes", \.console.allowsChanges),
    ]

    private static func isHostName(_ text: String) -> Bool {
        text.utf8.allSatisfy { byte in
            UInt8(ascii: "a")...UInt8(ascii: "z") ~= byte
                || UInt8(ascii: "0")...UInt8(ascii: "9") ~= byte
                || byte == UInt8(ascii: "-") || byte == UInt8(ascii: ".")
                || byte == UInt8(ascii: "_")
        }
    }
}
