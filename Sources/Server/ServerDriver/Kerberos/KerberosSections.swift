import AviaryKerberos
import ClientLogins
import Configuration
import ServerCore
import Storage
import SystemCalls

/// The sections of a server's JAAS file that use Kerberos.
struct KerberosSections {
    /// The keys for logins of clients, and the rules for their ids.
    var clients: (section: KerberosSection, names: KerberosNames)?
    /// The keys for logins of other servers.
    var peers: KerberosSection?
    /// The login of this server at others.
    var own: KerberosSection?

    var all: [KerberosSection] { [clients?.section, peers, own].compactMap(\.self) }
}

extension ServerFiles {
    /// Loads the library and opens the keytabs, if the JAAS file uses Kerberos.
    ///
    /// It does not ask the KDC, so a server starts without one.
    func openKerberos(
        in fileSystem: any FileSystem
    ) throws(ConfigurationProblem) -> ServerKerberos? {
        guard !kerberos.all.isEmpty else { return nil }
        try findKerberosFiles(in: fileSystem)
        let settings = configuration.access.kerberos
        try KerberosFile(settings.file, in: fileSystem).activate()
        let realm: String?
        do { realm = try KerberosLibrary.realm() } catch { throw kerberosProblem("\(error)") }
        var opened = ServerKerberos(servicePrincipal: settings.servicePrincipal)
        if let (section, names) = kerberos.clients {
            // The server would run, and lock all clients out of their znodes.
            if realm == nil, settings.rules.contains("DEFAULT"),
                settings.removesHost || settings.removesRealm
            {
                throw kerberosProblem(
                    "krb5.conf is missing or has no default_realm, which the ids in ACLs depend on")
            }
            opened.clients = KerberosClients(try acceptor(section), names, realm, opened.gate)
        }
        if let section = kerberos.peers {
            let own = [section.principal, kerberos.own?.principal].compactMap {
                $0.flatMap { KerberosPrincipal($0, defaultRealm: realm) }
            }
            let admission = PeerAdmission(
                own: own, others: settings.peers, membersCanChange: configuration.reconfigEnabled)
            opened.peers = (try acceptor(section), admission)
        }
        if var own = kerberos.own, configuration.quorumLogin.logsIn {
            if own.usesTicketCache, (try? acceptor(own)) == nil { own.keytab = nil }
            if !own.usesTicketCache { _ = try acceptor(own) }
            opened.tickets = KerberosTickets(
                .init(principal: own.principal, keytab: own.keytab, ticketCache: own.ticketCache))
        }
        return opened
    }

    /// Checks for another process what `openKerberos` would say, as far as this one can know.
    func checkKerberos(in fileSystem: any FileSystem) throws(ConfigurationProblem) {
        guard !kerberos.all.isEmpty else { return }
        try findKerberosFiles(in: fileSystem)
        // Other files are those of a container, whose image has the library.
        guard fileSystem is POSIXFileSystem else {
            let file = configuration.access.kerberos.file ?? "/etc/krb5.conf"
            guard (try? fileSystem.exists(file)) == false else { return }
            throw kerberosProblem("Kerberos needs \(file) on a volume, because the image has none")
        }
        do { try KerberosLibrary.load() } catch { throw kerberosProblem("\(error)") }
        // Often only the user of the server may read its keytab.
        guard kerberos.all.compactMap(\.keytab).allSatisfy({ Files.may(.read, $0) }) else { return }
        let former = ProcessEnvironment["KRB5_CONFIG"]
        defer { ProcessEnvironment["KRB5_CONFIG"] = former }
        _ = try openKerberos(in: fileSystem)
    }

    private func findKerberosFiles(in fileSystem: any FileSystem) throws(ConfigurationProblem) {
        func isMissing(_ file: String) -> Bool {
            (try? fileSystem.exists(AbsolutePath.of(file))) == false
        }
        let file = configuration.access.kerberos.file
        if let file, isMissing(file) {
            throw kerberosProblem("java.security.krb5.conf: there is no file \(file)")
        }
        if file == nil, properties["java.security.krb5.kdc"] != nil {
            throw kerberosProblem(
                "only Java reads java.security.krb5.kdc and .realm. Write them into a krb5.conf, "
                    + "and name it in java.security.krb5.conf")
        }
        for section in kerberos.all where !section.usesTicketCache {
            guard let keytab = section.keytab, isMissing(keytab) else { continue }
            throw kerberosProblem("the keytab \(keytab) of the section \(section.name) is missing")
        }
    }

    private func acceptor(_ section: KerberosSection) throws(ConfigurationProblem)
        -> KerberosAcceptor
    {
        let keytab = section.keytab ?? ""
        do {
            // The library's own place, /var/tmp, is missing or read-only in containers and units.
            return try KerberosAcceptor(
                principal: section.principal ?? "", keytab: keytab,
                replayCache: configuration.dataDirectory + "/kerberos.rcache")
        } catch {
            throw kerberosProblem(
                "the section \(section.name) cannot use the keytab \(keytab): \(error)")
        }
    }

    private func kerberosProblem(_ text: String) -> ConfigurationProblem {
        ConfigurationProblem(.error, text, file: path, line: nil)
    }
}
