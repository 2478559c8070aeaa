/// The options of `Krb5LoginModule` in a section of a JAAS file.
package struct KerberosSection: Equatable, Sendable {
    /// The name of the section.
    package var name: String
    /// The principal, with or without its realm; nil for the owner of the ticket cache.
    package var principal: String?
    /// The path of the keytab; nil if the section uses only a ticket cache.
    package var keytab: String?
    /// Whether the ticket cache counts if there is no keytab.
    package var usesTicketCache: Bool
    /// The ticket cache; nil for that of `kinit`.
    package var ticketCache: String?
}

extension LoginFile {
    /// The login module for Kerberos.
    package static let kerberosModule = "com.sun.security.auth.module.Krb5LoginModule"

    /// Returns how a section uses Kerberos; nil if it does not.
    ///
    /// A section that `accepts` logins needs a keytab. `defaultKeytab` is that of krb5.conf.
    package func kerberos(
        of section: String, accepts: Bool, file: String, defaultKeytab: @autoclosure () -> String?
    ) throws(ConfigurationProblem) -> KerberosSection? {
        let entries = sections[section]?.filter { $0.module == LoginFile.kerberosModule } ?? []
        guard let entry = entries.first else { return nil }
        func value(_ key: String) -> String? {
            entry.options.last { $0.key == key && !$0.value.isEmpty }?.value
        }
        func isSet(_ key: String) -> Bool { value(key)?.lowercased() == "true" }
        func problem(_ text: String) -> ConfigurationProblem {
            ConfigurationProblem(.error, "the section \(section) \(text)", file: file, line: nil)
        }
        guard entries.count == 1 else { throw problem("may have only one Krb5LoginModule") }
        let usesCache = isSet("useTicketCache") && !accepts
        let keytab = (value("keyTab") ?? (usesCache ? nil : defaultKeytab())).map {
            $0.lowercased().hasPrefix("file:") ? String($0.dropFirst(5)) : $0
        }
        let found = KerberosSection(
            name: section, principal: value("principal"),
            keytab: isSet("useKeyTab") && value("principal") != nil ? keytab : nil,
            usesTicketCache: usesCache, ticketCache: value("ticketCache"))
        guard found.keytab != nil || found.usesTicketCache else {
            throw problem(
                "needs useKeyTab=true, keyTab and principal for Kerberos"
                    + (accepts ? "" : ", or useTicketCache=true"))
        }
        guard found.principal?.contains("/_HOST") != true else {
            throw problem("has _HOST in its principal. A JAAS file needs the name of the host")
        }
        return found
    }
}
