package import AviaryClient
package import Configuration
package import Storage
import SystemCalls

/// Reads the login of a client from a JAAS file.
package enum ClientLogin {
    /// Returns the login with DIGEST-MD5 or Kerberos that the settings name; nil if they name none.
    ///
    /// For Kerberos, `java.security.krb5.conf` becomes `KRB5_CONFIG` of this process.
    package static func read(
        _ client: ClientConfiguration, in fileSystem: any FileSystem
    ) throws(ConfigurationProblem) -> ZooKeeperClient.Login? {
        guard let file = client.loginFile, client.logsIn else { return nil }
        let name = client.loginSection
        let text = FileText.decode(try content(of: file, in: fileSystem))
        let logins = try LoginFile(text, file: file, properties: client.properties)
        let krb5 = KerberosFile(client.kerberos.file, in: fileSystem)
        guard
            let section = try logins.kerberos(
                of: name, accepts: false, file: file, defaultKeytab: krb5.defaultKeytab)
        else {
            return try logins.credentials(of: name, file: file)
                .map { ZooKeeperClient.Login(user: $0.user, password: $0.password) }
        }
        var kerberos = ZooKeeperClient.Kerberos(ticketCache: section.ticketCache)
        kerberos.principal = section.principal
        if let keytab = section.keytab {
            do throws(ConfigurationProblem) {
                _ = try content(of: keytab, in: fileSystem)
                kerberos.keytab = keytab
            } catch {
                guard section.usesTicketCache else { throw error }
            }
        }
        kerberos.serverPrincipal = client.kerberos.serverPrincipal(service: "zookeeper")
        kerberos.canonicalizesHost = client.kerberos.canonicalizesHost
        if let path = client.kerberos.file, ProcessEnvironment["KRB5_CONFIG"] != path {
            _ = try content(of: path, in: fileSystem)
        }
        try krb5.activate()
        return ZooKeeperClient.Login(kerberos: kerberos)
    }

    private static func content(
        of path: String, in fileSystem: any FileSystem
    ) throws(ConfigurationProblem) -> [UInt8] {
        do throws(StorageError) {
            guard let bytes = try NamedFile.read(path, in: fileSystem) else {
                throw StorageError(.notFound, "there is no such file", path: path)
            }
            return bytes
        } catch {
            throw ConfigurationProblem(.error, error.message, file: path, line: nil)
        }
    }
}
