/// A key of zoo.cfg that this server reads.
///
/// This is the only place where a key is listed: the parser, the options of the process and the
/// hints for typing errors all use these rows. To add a key, add a row to the list of its topic.
struct ConfigurationKey: Sendable {
    /// Where Apache ZooKeeper reads a key.
    enum Origin: Sendable {
        /// Only in zoo.cfg.
        case file
        /// In zoo.cfg, or as the property `zookeeper.KEY` of the process.
        case fileOrProperty
        /// As the property `zookeeper.KEY` of the process. Every such key of zoo.cfg becomes a
        /// property.
        case property
        /// As a property with the name of the key, without the prefix.
        case bareProperty
    }

    typealias Reader =
        @Sendable (inout ServerConfigurationParser, PropertiesFile.Entry) -> Void

    let name: String
    let origin: Origin
    /// The accepted values, for the manual; nil if only the reader knows them.
    let values: String?
    /// Whether its number may have Java's other formats, such as `0x10`.
    let isJavaNumber: Bool
    /// Stores the value, or reports a problem.
    let read: Reader

    init(
        _ name: String, _ origin: Origin = .property, isJavaNumber: Bool = false,
        values: String? = nil,
        read: @escaping Reader
    ) {
        self.name = name
        (self.origin, self.values) = (origin, values)
        self.isJavaNumber = isJavaNumber
        self.read = read
    }

    /// All keys, by topic.
    static let topics: [(name: String, keys: [ConfigurationKey])] = [
        ("Server", ofServer), ("Storage", ofStorage), ("Ensemble", ofEnsemble),
        ("Clients", ofClients), ("Limits", ofLimits),
        ("Authentication", ofAccess), ("TLS", ofTLS), ("Administration", ofAdministration),
        ("Console", ofConsole), ("Kerberos", ofKerberos),
    ]

    /// All keys, by name.
    static let all = Dictionary(uniqueKeysWithValues: topics.flatMap(\.keys).map { ($0.name, $0) })
}

// The usual kinds of values.
extension ConfigurationKey {
    typealias Field<Value> = any WritableKeyPath<ServerConfiguration, Value> & Sendable

    static func text(
        _ name: String, _ field: Field<String>, _ origin: Origin = .property
    ) -> ConfigurationKey {
        ConfigurationKey(name, origin, values: "text") {
            $0.configuration[keyPath: field] = $1.value.trimmed
        }
    }

    static func text(
        _ name: String, _ field: Field<String?>, _ origin: Origin = .property
    ) -> ConfigurationKey {
        ConfigurationKey(name, origin, values: "text") {
            $0.configuration[keyPath: field] = $1.value.trimmed
        }
    }

    /// A flag that must be `true` or `false`.
    static func flag(
        _ name: String, _ field: Field<Bool>, _ origin: Origin = .property
    ) -> ConfigurationKey {
        ConfigurationKey(name, origin, values: "true or false") { parser, entry in
            switch entry.value.trimmed.lowercased() {
            case "true": parser.configuration[keyPath: field] = true
            case "false": parser.configuration[keyPath: field] = false
            default:
                parser.error(
                    "\(name)=\(entry.value.trimmed): it must be true or false", entry)
            }
        }
    }

    /// A flag that Java reads: every value except `true` is false.
    static func lenientFlag(
        _ name: String, _ field: Field<Bool>, _ origin: Origin = .property
    ) -> ConfigurationKey {
        ConfigurationKey(name, origin, values: "true or false") { parser, entry in
            parser.configuration[keyPath: field] = parser.lenientFlag(entry.value.trimmed, entry)
        }
    }

    /// A whole number in a range.
    static func number(
        _ name: String, _ range: ClosedRange<Int64>, _ origin: Origin = .property,
        isJavaNumber: Bool = false,
        _ store: @escaping @Sendable (inout ServerConfiguration, Int64) -> Void
    ) -> ConfigurationKey {
        ConfigurationKey(
            name, origin, isJavaNumber: isJavaNumber,
            values: "\(range.lowerBound) to \(range.upperBound)"
        ) { parser, entry in
            guard let value = Int64(entry.value.trimmed), range.contains(value) else {
                return parser.error(
                    "\(name)=\(entry.value.trimmed): a number from \(range.lowerBound) to "
                        + "\(range.upperBound) is needed", entry)
            }
            store(&parser.configuration, value)
        }
    }

    /// A whole number in a range, in one of Java's formats.
    static func javaNumber(
        _ name: String, _ range: ClosedRange<Int64>, _ origin: Origin = .property,
        _ store: @escaping @Sendable (inout ServerConfiguration, Int64) -> Void
    ) -> ConfigurationKey {
        number(name, range, origin, isJavaNumber: true, store)
    }
}

extension ClosedRange<Int64> {
    static let ports: ClosedRange<Int64> = 0...65535
    static let fromZero: ClosedRange<Int64> = 0...Int64(Int32.max)
    static let fromOne: ClosedRange<Int64> = 1...Int64(Int32.max)
    /// All 32-bit numbers from -1, which usually means no limit or a default.
    static let fromMinusOne: ClosedRange<Int64> = -1...Int64(Int32.max)
    static let kilobytes: ClosedRange<Int64> = -1...(Int64.max >> 12)
    static let upToOneDay: ClosedRange<Int64> = 1...86_400_000
}
