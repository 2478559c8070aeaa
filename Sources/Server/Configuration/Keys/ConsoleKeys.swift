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

    package var audience = Audience.loopback
    /// Further names of this server in the address of a browser, in lowercase
    /// (`aviary.console.hosts`).
    package var hosts: [String] = []
    package var allowsChanges = false

    package init() {}
}

extension ConfigurationKey {
    /// The console.
    static let ofConsole: [ConfigurationKey] = [
        .choice("aviary.console", \.console.audience)
            .means("From which machines browsers may open the console."),
        .custom("aviary.console.hosts", \.console.hosts, "list") { parser, entry in
            let names = entry.value.split(separator: ",").map { String($0).trimmed.lowercased() }
                .filter { !$0.isEmpty }
            if let wrong = names.first(where: { !isHostName($0) }) {
                return parser.error(
                    "aviary.console.hosts: \(wrong) is no host name. Write names without a port, "
                        + "such as zk.example.com, with commas between them", entry)
            }
            parser.configuration.console.hosts = names
        }.means("Further host names for the console, and for commands at a loopback address."),
        .flag("aviary.console.changes", \.console.allowsChanges)
            .means("Whether the console can change znodes."),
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
