import AviaryRecords
import Configuration
import NIOCore
import Storage

// Finds out which member this server is, and applies its own line in the configuration.

extension ServerFiles {
    /// Reads `myid`.
    ///
    /// A standalone server need not have one.
    mutating func readServer(in fileSystem: any FileSystem) -> [ConfigurationProblem] {
        let file = configuration.dataDirectory + "/myid"
        if configuration.isStandalone { return readLoneServer(file, in: fileSystem) }
        func problem(_ message: String) -> [ConfigurationProblem] {
            [ConfigurationProblem(.error, message, file: file, line: nil)]
        }
        do throws(ConfigurationProblem) {
            guard let content = try ServerFiles.content(of: file, in: fileSystem) else {
                return problem(
                    "the myid file is missing: write this server's number into it, as in "
                        + "'echo 1 > \(file)'")
            }
            server = try MyID.parse(content, file: file)
        } catch {
            return [error]
        }
        let refusal = ServerID.refusal(
            of: [server], extendedTypesEnabled: configuration.extendedTypesEnabled)
        if let refusal { return problem(refusal) }
        guard let member = membership.member(server) else {
            return problem(
                "My id \(server) not in the peer list: there is no server.\(server) in \(path)")
        }
        // The ensemble may have agreed to use only TLS, although zoo.cfg does not say so yet.
        if member.hasClosedPlainPort(since: formerMembership?.member(server)) {
            configuration.clientPort = nil
            configuration.clientPortAddress = nil
        }
        return adopt(member, hasAgreedMembers ? .agreed : .named) + checkRole(member)
    }

    /// Whether the ensemble has agreed on members that zoo.cfg does not contain.
    ///
    /// This happens if the folder of zoo.cfg is not writable, or if a container creates the file
    /// again at each start.
    private var hasAgreedMembers: Bool {
        let data = AbsolutePath.of(configuration.dataDirectory) + "/"
        let isKept = configuration.dynamicConfigFile.map { AbsolutePath.of($0).hasPrefix(data) }
        return hasNewerMembers || membership.version > 0 && isKept == true
    }

    private mutating func readLoneServer(
        _ file: String, in fileSystem: any FileSystem
    ) -> [ConfigurationProblem] {
        guard let member = membership.members.first else { return [] }
        let content = (try? ServerFiles.content(of: file, in: fileSystem)) ?? nil
        let named = content.flatMap { try? MyID.parse($0, file: file) }
        return adopt(member, named == member.id ? .named : .presumed)
    }

    private mutating func adopt(
        _ member: Member, _ line: ServerConfiguration.OwnLineCertainty
    ) -> [ConfigurationProblem] {
        let hadSecurePort = configuration.secureClientPort != nil
        let problems = adoptPlaces(of: member, line)
        guard !hadSecurePort, let port = configuration.secureClientPort,
            configuration.tls.keyStore.location == nil
        else { return problems }
        // The ensemble may have agreed on this line before the server has a certificate.
        configuration.secureClientPort = nil
        isForTLSAlone = configuration.clientPort == nil
        return problems + [
            ConfigurationProblem(
                .warning,
                "server.\(member.id) names port \(port) for TLS, which stays closed: "
                    + "ssl.keyStore.location is missing", file: path, line: nil)
        ]
    }

    private mutating func adoptPlaces(
        of member: Member, _ line: ServerConfiguration.OwnLineCertainty
    ) -> [ConfigurationProblem] {
        configuration.adoptClientPlaces(of: member, line, file: path) { first, second in
            func address(_ host: String) -> String? {
                (try? SocketAddress.makeAddressResolvingHost(host, port: 0))?.ipAddress
            }
            return address(first).map { $0 == address(second) } ?? false
        }
    }

    private func checkRole(_ member: Member) -> [ConfigurationProblem] {
        let isObserver = member.role == .observer
        guard let declared = configuration.isObserver, declared != isObserver else { return [] }
        return [
            ConfigurationProblem(
                .warning,
                "peerType disagrees with server.\(member.id), which makes it "
                    + (isObserver ? "an observer" : "a participant"), file: path, line: nil)
        ]
    }
}
