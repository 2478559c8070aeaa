/// A JAAS file: sections with the users that can log in with SASL, and their passwords.
///
///     Server {
///         org.apache.zookeeper.server.auth.DigestLoginModule required
///         user_super="adminsecret"
///         user_bob="${bob.password}";
///     };
///
/// Modules with users and passwords are for DIGEST-MD5. `KerberosSection.swift` reads the one for Kerberos.
package struct LoginFile: Equatable, Sendable {
    /// A login module in a section, up to the next semicolon.
    package struct Entry: Equatable, Sendable {
        /// The name of the Java class.
        package var module: String
        /// The options, in the order of the file.
        package var options: [Option]
    }

    /// An option of a login module: `key=value`.
    package struct Option: Equatable, Sendable {
        /// The key.
        package var key: String
        /// The value, without quotes.
        package var value: String
    }

    /// The sections by name.
    package private(set) var sections: [String: [Entry]] = [:]

    /// The properties of the process that the values use.
    package private(set) var usedProperties: Set<String> = []

    /// The login module for users and passwords.
    package static let digestModule = "org.apache.zookeeper.server.auth.DigestLoginModule"

    /// Other modules that list users in the same way.
    ///
    /// Kafka's modules are in the files of users that have both.
    private static let passwordModules: Set<String> = [
        digestModule, "org.apache.kafka.common.security.plain.PlainLoginModule",
        "org.apache.kafka.common.security.scram.ScramLoginModule",
    ]

    /// Parses `text`.
    ///
    /// `properties` are those of the process, for values such as `${name}`.
    ///
    /// Throws a problem with its line.
    package init(
        _ text: String, file: String, properties: [String: String] = [:]
    ) throws(ConfigurationProblem) {
        var scanner = LoginFileScanner(text, file: file)
        while try !scanner.isAtEnd() {
            let name = try scanner.word("the name of a section")
            try scanner.expect("{")
            var entries: [Entry] = []
            while try !scanner.skip("}") { entries.append(try entry(&scanner, properties)) }
            try scanner.expect(";")
            sections[name] = entries
        }
    }

    private mutating func entry(
        _ scanner: inout LoginFileScanner, _ properties: [String: String]
    ) throws(ConfigurationProblem) -> Entry {
        let module = try scanner.word("the name of a login module")
        let flag = try scanner.word("required, requisite, sufficient or optional")
        guard ["required", "requisite", "sufficient", "optional"].contains(flag.lowercased())
        else {
            throw scanner.problem(
                "\(flag): it must be required, requisite, sufficient or optional")
        }
        var options: [Option] = []
        while try !scanner.skip(";") {
            let key = try scanner.word("the name of an option, or ;")
            try scanner.expect("=")
            let value = try scanner.word("a value")
            do throws(PropertyExpansion.Unknown) {
                let expansion = try PropertyExpansion.expand(value, properties)
                usedProperties.formUnion(expansion.used)
                options.append(Option(key: key, value: expansion.text))
            } catch {
                throw scanner.problem(
                    "\(key) contains ${\(error.name)}, and the server has no such property. Start "
                        + "it with JVMFLAGS=\"-D\(error.name)=...\", or write the value itself")
            }
            guard value.isEmpty || options.last?.value.isEmpty == false else {
                throw scanner.problem("\(key)=\(value): this property of the server is empty")
            }
        }
        return Entry(module: module, options: options)
    }

    /// Returns the users of a section and their passwords; nil if there is no such section, or if it
    /// uses only Kerberos.
    ///
    /// Throws if the section has an unknown module.
    package func users(
        of section: String, file: String
    ) throws(ConfigurationProblem) -> [String: String]? {
        guard let options = try options(of: section, file: file) else { return nil }
        var users: [String: String] = [:]
        for option in options where option.key.hasPrefix("user_") {
            users[String(option.key.dropFirst(5))] = option.value
        }
        return users
    }

    /// Returns the user and password with which a section logs in to other servers; nil if it has
    /// none.
    ///
    /// Throws if the section has an unknown module.
    package func credentials(
        of section: String, file: String
    ) throws(ConfigurationProblem) -> (user: String, password: String)? {
        let options = try options(of: section, file: file) ?? []
        guard let user = options.last(where: { $0.key == "username" })?.value,
            let password = options.last(where: { $0.key == "password" })?.value
        else { return nil }
        return (user, password)
    }

    private func options(
        of section: String, file: String
    ) throws(ConfigurationProblem) -> [Option]? {
        guard let all = sections[section] else { return nil }
        let entries = all.filter { $0.module != LoginFile.kerberosModule }
        guard all.isEmpty || !entries.isEmpty else { return nil }
        for entry in entries where !LoginFile.passwordModules.contains(entry.module) {
            throw ConfigurationProblem(
                .error,
                "\(section) uses \(entry.module); only these modules are supported: "
                    + "\(LoginFile.kerberosModule), "
                    + "\(LoginFile.passwordModules.sorted().reversed().joined(separator: ", "))",
                file: file, line: nil)
        }
        return entries.flatMap(\.options)
    }
}
