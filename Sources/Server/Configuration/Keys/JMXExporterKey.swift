import AviaryRecords

// The key for dashboards that were made for Prometheus's JMX exporter.

/// How the rules of a JMX exporter name the attributes of ZooKeeper's beans.
package struct JMXDialect: Equatable, Sendable {
    /// Whether the rules are Confluent's; otherwise they are those of the exporter's example.
    package var isConfluent = false
    package var lowersNames = false
    package var lowersLabels = false

    fileprivate static let byName = [
        "example": JMXDialect(), "lowercase": JMXDialect(lowersNames: true),
        "confluent": JMXDialect(isConfluent: true, lowersNames: true, lowersLabels: true),
    ]
}

/// The value of `aviary.jmxExporter`: `[HOST:]PORT:RULES`, like the argument of the Java agent.
package struct JMXExporter: Equatable, Sendable {
    /// The address where it listens; nil is all addresses.
    package let address: String?
    package let port: UInt16
    /// The name of a dialect, or the path of the exporter's file.
    package let rules: String
    /// The names to serve; nil until the file is read, and if the port must stay closed.
    package private(set) var dialect: JMXDialect?

    init?(_ value: String) {
        var rest = value[...]
        if rest.hasPrefix("["), let end = rest.firstIndex(of: "]"), rest[end...].hasPrefix("]:") {
            address = String(rest[..<end].dropFirst())
            rest = rest[end...].dropFirst(2)
        } else if let end = rest.firstIndex(of: ":"), !rest[..<end].allSatisfy(\.isNumber) {
            address = String(rest[..<end])
            rest = rest[end...].dropFirst()
        } else {
            address = nil
        }
        let parts = rest.split(separator: ":", maxSplits: 1)
        guard parts.count == 2, let port = UInt16(parts[0]), port > 0 else { return nil }
        self.port = port
        rules = String(parts[1])
        dialect = JMXDialect.byName[rules]
    }

    /// Returns the option that takes the place of the exporter's `-javaagent`; nil for other options.
    static func option(inPlaceOf word: String) -> String? {
        guard word.hasPrefix("-javaagent:"), let sign = word.firstIndex(of: "=") else { return nil }
        // Installers rename the archive.
        let archive = word[..<sign].lowercased(), value = String(word[sign...].dropFirst())
        guard archive.contains("jmx") || archive.contains("prometheus"),
            JMXExporter(value.trimmed) != nil
        else { return nil }
        return "-Dzookeeper.aviary.jmxExporter=\(value)"
    }

    /// Finds the dialect in the text of the exporter's file, which is nil if it cannot be read.
    ///
    /// - Returns: a warning if monitors will not get what they have got from the exporter.
    package mutating func recognize(_ text: String?) -> String? {
        let closed =
            "so port \(port) stays closed. To open it without TLS and password, set "
            + "aviary.jmxExporter=\(port):example, :lowercase or :confluent"
        guard let text else { return "the JMX exporter's file \(rules) cannot be read, \(closed)" }
        let content = text.split(whereSeparator: \.isNewline).map { line in
            String(line.prefix { $0 != "#" }).filter { !" \t\"'".contains($0) }.lowercased()
        }.joined(separator: "\n")
        if let server = content.firstRange(of: "httpserver:"),
            ["authentication:", "ssl:"].contains(where: {
                content[server.upperBound...].contains($0)
            })
        {
            return "the JMX exporter's file \(rules) asks for TLS or a password, \(closed)"
        }
        dialect = JMXDialect(
            isConfluent: content.contains("server_name:"),
            lowersNames: content.contains("lowercaseoutputname:true"),
            lowersLabels: content.contains("lowercaseoutputlabelnames:true"))
        guard !content.contains("name:zookeeper_$") else { return nil }
        return "the JMX exporter's file \(rules) has unknown rules. Port \(port) serves the "
            + "common names: check your dashboards and alerts"
    }
}

extension ServerConfigurationParser {
    mutating func readJMXExporter(_ value: String, _ entry: PropertiesFile.Entry) {
        configuration.metrics.jmxExporter = JMXExporter(value)
        guard configuration.metrics.jmxExporter == nil, value != "off" else { return }
        error(
            "aviary.jmxExporter=\(value): write off or [HOST:]PORT:RULES, such as 7071:lowercase. "
                + "RULES is example, lowercase, confluent, or the file of the JMX exporter", entry)
    }
}
