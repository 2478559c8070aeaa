/// Settings in the options of the process: `-Dzookeeper.key=value` in `JVMFLAGS` and the other
/// variables of `ServerEnvironment`.
///
/// Apache ZooKeeper reads some settings only from there.
///
/// zoo.cfg takes precedence over these options, as in Apache ZooKeeper.
package enum JavaOptions {
    /// The options of the process, by their use.
    struct Reading {
        /// The settings, with their names in zoo.cfg.
        var settings: [PropertiesFile.Entry] = []
        /// Options that have an effect only in zoo.cfg.
        ///
        /// Apache ZooKeeper ignores them here too.
        var misplaced: [String] = []
        /// Options that only a JVM understands.
        var ofJava: [String] = []
    }

    /// Returns all properties set with `-Dname=value`, also those of other programs.
    ///
    /// The last value counts.
    static func properties(_ flags: String) -> [String: String] {
        properties(flags.split(whereSeparator: \.isWhitespace).map(String.init))
    }

    /// Returns the properties that these options set.
    static func properties(_ words: [String]) -> [String: String] {
        var properties: [String: String] = [:]
        for word in words where word.hasPrefix("-D") {
            let parts = word.dropFirst(2).split(
                separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            properties[String(parts[0])] = parts.count == 2 ? String(parts[1]) : ""
        }
        return properties
    }

    /// Returns the name of an option, such as `-Djute.maxbuffer`, without the value.
    private static func name(of word: String) -> String { String(word.prefix { $0 != "=" }) }

    /// Removes each property that a later option sets again.
    ///
    /// The agent of the JMX exporter becomes a property, which loses against one that is written out.
    package static func effective(_ all: [String]) -> [String] {
        let agents = all.compactMap(JMXExporter.option(inPlaceOf:))
        let words = agents + all.filter { JMXExporter.option(inPlaceOf: $0) == nil }
        var seen: Set<String> = []
        return words.reversed().filter { !$0.hasPrefix("-D") || seen.insert(name(of: $0)).inserted }
            .reversed()
    }

    /// Whether the scripts of Apache ZooKeeper set this option for the library that writes its log.
    package static func isOfLog(_ word: String) -> Bool {
        ["log.", "root.logger", "console."].contains { word.hasPrefix("-Dzookeeper.\($0)") }
    }

    /// Returns the key of zoo.cfg that a property stands for; nil if only a JVM understands it.
    package static func key(ofProperty name: String) -> String? {
        if name.hasPrefix("zookeeper.") { return String(name.dropFirst(10)) }
        return ConfigurationKey.all[name]?.traits.contains(.bare) == true ? name : nil
    }

    /// Returns the names of the options that give two servers with this zoo.cfg different settings.
    ///
    /// An option does not count if it has no effect here, only repeats a default, or loses against the
    /// file.
    package static func differences(
        between old: [String], and new: [String], file text: String
    ) -> [String] {
        func settings(_ words: [String]) -> ServerConfiguration {
            var environment = ServerEnvironment()
            environment.javaFlags = effective(words)
            return ServerConfiguration.parse(text, file: "", environment: environment).configuration
        }
        let before = settings(old)
        guard before != settings(new) else { return [] }
        return Set(Set(old).symmetricDifference(new).map(name(of:))).sorted().filter { option in
            let others = old.filter { name(of: $0) != option }
            let changed = new.filter { name(of: $0) == option }
            // The place of an option can decide the order in a list of the settings.
            return settings(others + changed)
                != settings(others + old.filter { name(of: $0) == option })
        }
    }

    /// Sorts options by their use.
    ///
    /// Ignored options are returned without their value, which can be a password.
    static func read(_ words: [String]) -> Reading {
        var reading = Reading()
        for word in words {
            let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let option = name(of: word)
            guard option.hasPrefix("-D"), let key = key(ofProperty: String(option.dropFirst(2))),
                parts.count == 2, let value = parts.last
            else {
                reading.ofJava.append(option)
                continue
            }
            guard ConfigurationKey.all[key]?.traits.contains(.file) != true else {
                reading.misplaced.append(option)
                continue
            }
            reading.settings.append(
                PropertiesFile.Entry(key: key, value: String(value), line: 0, option: option))
        }
        return reading
    }
}
