/// Makes the ids in `sasl` ACLs from principals.
///
/// ACLs store these ids, so they must be those of Apache ZooKeeper, letter for letter.
package struct KerberosNames: Sendable {
    private let rules: [NameRule]
    private let configuration: KerberosConfiguration

    /// Reads the rules of the zoo.cfg at `file`.
    package init(_ configuration: KerberosConfiguration, file: String) throws(ConfigurationProblem)
    {
        var rules: [NameRule] = []
        var rest = configuration.rules.drop(while: \.isWhitespace)
        while !rest.isEmpty {
            let start = rest
            guard let rule = NameRule(taking: &rest) else {
                throw ConfigurationProblem(
                    .error,
                    "security.auth_to_local cannot be read from '\(start)' on. A rule is DEFAULT or "
                        + "RULE:[N:FORMAT](MATCH)s/FROM/TO/g, with valid regular expressions "
                        + "without \\b and \\B",
                    file: file, line: nil)
            }
            rules.append(rule)
            rest = rest.drop(while: \.isWhitespace)
        }
        self.rules = rules
        self.configuration = configuration
    }

    /// Returns the id of a proved principal; nil if it cannot have one.
    ///
    /// If no rule fits, the id is the whole principal.
    package func id(of text: String, defaultRealm: String?) -> String? {
        // Anyone can get an anonymous ticket.
        guard let principal = KerberosPrincipal(text), !text.hasPrefix("WELLKNOWN/ANONYMOUS@")
        else { return nil }
        for rule in rules {
            guard var id = rule.apply(to: principal, defaultRealm: defaultRealm) else { continue }
            guard !id.unicodeScalars.contains(where: { $0 == "/" || $0 == "@" }) else { break }
            if let host = principal.host, !configuration.removesHost { id += "/\(host)" }
            return configuration.removesRealm ? id : "\(id)@\(principal.realm)"
        }
        return text
    }
}
