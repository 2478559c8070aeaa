import AviaryClient
import Messages
import ServerProbes
import SpecImport
import Storage

/// Servers that a user names by their addresses, or by their zoo.cfg files.
struct ExistingServers {
    let sources: [String]
    /// The file with the `user:password` of a user who may read the members; nil if everyone may.
    var credential: String?
    /// Whether the option of the sources takes only addresses, so that a name needs no port.
    var areAddresses = false

    /// Whether the sources are addresses.
    ///
    /// A name with a colon is still a file if that file exists.
    var isLive: Bool {
        let fileSystem = POSIXFileSystem()
        let isFile = sources.contains { (try? fileSystem.exists($0)) ?? false }
        if isFile { return false }
        return areAddresses || sources.allSatisfy { $0.prefix { $0 != "/" }.contains(":") }
    }

    /// Returns the addresses, if the sources are no files.
    private func addresses() throws -> [ServerAddress] {
        do throws(ZooKeeperError) {
            return try ConnectString.eachServer(in: sources.joined(separator: ","))
        } catch {
            throw LauncherError(.misused, error.message)
        }
    }

    /// Returns the first of the addresses whose server is standalone.
    func standalone() throws -> ServerPlace? {
        guard isLive else { return nil }
        let places = try addresses().map { ServerPlace(host: $0.host, port: $0.port) }
        return zip(places, ServerPlace.summaries(places)).first { $1.mode == "standalone" }?.0
    }

    /// Returns a spec of the servers, with notes about what it cannot express.
    func imported(as name: String) async throws -> EnsembleImport {
        guard isLive else {
            return try EnsembleImport.configurations(
                sources.map { Program.absolute($0) }, name: name)
        }
        return try await EnsembleImport.live(
            ConnectString(servers: try addresses()).description, name: name,
            authentication: credential.map { try ChangeOptions.authentication(in: $0) })
    }
}
